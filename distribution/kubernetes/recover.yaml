# Runs 'quorum recover' on the disk of the stopped pod 0. README.md has the recipe.
apiVersion: v1
kind: Pod
metadata:
  name: tidemark-recover
spec:
  restartPolicy: Never
  securityContext: {runAsNonRoot: true, fsGroup: 1000}
  containers:
    - name: recover
      image: tidemark:local
      args:
        - quorum
        - recover
        # - --force
        - /data/node
      volumeMounts:
        - {name: data, mountPath: /data}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-tidemark-0}
