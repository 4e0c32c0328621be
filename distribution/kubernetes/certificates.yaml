# The nodes' TLS certificate, which cert-manager issues and renews. docs/kubernetes.md explains this file.

# The first three objects create a certificate authority for this application alone.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: self-signed
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: tickets-ca
spec:
  isCA: true
  commonName: tickets-ca
  secretName: tickets-ca
  # Ten years.
  duration: 87600h
  # With the same key, a renewed authority still vouches for the certificates that are in use.
  privateKey: {rotationPolicy: Never}
  issuerRef: {name: self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: tickets-ca
spec:
  ca: {secretName: tickets-ca}
---
# All pods share this certificate. Its wildcard also covers the pods that you add later.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: tickets-nodes
spec:
  commonName: tickets-node
  dnsNames: ["*.tickets-nodes.tickets.svc.cluster.local"]
  usages: [digital signature, key encipherment, server auth, client auth]
  secretName: tickets-nodes-tls
  issuerRef: {name: tickets-ca}
