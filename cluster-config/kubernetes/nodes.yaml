# Runs the three deposito nodes as a StatefulSet, each on its own machine and with its own volume.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: deposito
spec:
  serviceName: nodes
  replicas: 3
  # The first start needs every node.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: deposito }
  template:
    metadata:
      labels: { app: deposito }
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: deposito }
      automountServiceAccountToken: false
      # Service links would add environment variables that start with DEPOSITO_.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: node
          image: deposito
          args: [serve, --config, /etc/deposito/cluster.json, --node, $(POD_NAME)]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          envFrom:
            - secretRef: { name: secrets }
          ports:
            - { name: api, containerPort: 4001 }
            - { name: peer, containerPort: 4101 }
            - { name: s3, containerPort: 4201 }
          readinessProbe:
            httpGet: { path: /readyz, port: api }
            periodSeconds: 5
          livenessProbe:
            httpGet: { path: /livez, port: api }
            initialDelaySeconds: 30
            timeoutSeconds: 10
            failureThreshold: 6
          resources:
            requests: { cpu: 500m, memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: configuration, mountPath: /etc/deposito }
      volumes:
        - name: configuration
          configMap: { name: configuration }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 100Gi }
---
# Drain one machine at a time, because a majority needs two of the three nodes.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: deposito
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: deposito }
