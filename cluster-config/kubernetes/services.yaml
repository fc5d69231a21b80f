# A headless service that gives each deposito node a DNS name. The names must resolve before the nodes are ready,
# because the nodes use them to find each other.
apiVersion: v1
kind: Service
metadata:
  name: nodes
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: deposito }
  ports:
    - { name: api, port: 4001 }
    - { name: peer, port: 4101 }
    - { name: s3, port: 4201 }
---
# The service for clients. It routes to any ready node.
apiVersion: v1
kind: Service
metadata:
  name: deposito
spec:
  selector: { app: deposito }
  ports:
    - { name: api, port: 4001 }
    - { name: s3, port: 4201 }
