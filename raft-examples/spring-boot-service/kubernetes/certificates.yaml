# A private CA and the certificates for visits.yaml. Needs cert-manager. See docs/operations/kubernetes.md.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: visits-self-signed }
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: visits-ca }
spec:
  secretName: visits-ca
  commonName: visits CA
  isCA: true
  duration: 87600h
  # Keep the key on renewal, because nodes receive the new ca.crt at different times.
  privateKey: { algorithm: ECDSA, rotationPolicy: Never }
  issuerRef: { name: visits-self-signed }
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: { name: visits-ca }
spec: { ca: { secretName: visits-ca } }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: visits-n1 }
spec:
  secretName: visits-n1
  commonName: n1
  uris: [ "bowline://visits/node/n1" ]
  usages: [ digital signature, server auth, client auth ]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  issuerRef: { name: visits-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: visits-n2 }
spec:
  secretName: visits-n2
  commonName: n2
  uris: [ "bowline://visits/node/n2" ]
  usages: [ digital signature, server auth, client auth ]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  issuerRef: { name: visits-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: visits-n3 }
spec:
  secretName: visits-n3
  commonName: n3
  uris: [ "bowline://visits/node/n3" ]
  usages: [ digital signature, server auth, client auth ]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  issuerRef: { name: visits-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: visits-n4 }
spec:
  secretName: visits-n4
  commonName: n4
  uris: [ "bowline://visits/node/n4" ]
  usages: [ digital signature, server auth, client auth ]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  issuerRef: { name: visits-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: visits-n5 }
spec:
  secretName: visits-n5
  commonName: n5
  uris: [ "bowline://visits/node/n5" ]
  usages: [ digital signature, server auth, client auth ]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  issuerRef: { name: visits-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: { name: visits-admin }
spec:
  secretName: visits-admin
  commonName: admin
  uris: [ "bowline://visits/admin/admin" ]
  usages: [ digital signature, client auth ]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  issuerRef: { name: visits-ca }
