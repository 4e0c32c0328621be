# Runs 'quorum recover' on the disk of the stopped pod 0. docs/kubernetes.md has the procedure.
apiVersion: v1
kind: Pod
metadata:
  name: tickets-recover
spec:
  restartPolicy: Never
  securityContext:
    runAsNonRoot: true
    seccompProfile: {type: RuntimeDefault}
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
  containers:
    - name: recover
      image: tidemark:local
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        readOnlyRootFilesystem: true
      args:
        - quorum
        - recover
        # - --force
        - /srv/data/node
      volumeMounts:
        - {name: data, mountPath: /srv/data}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-tickets-0}
    - name: tmp
      emptyDir: {}
