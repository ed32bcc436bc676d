# Three peers. They need the image from the Dockerfile and the secret mesh-keys; runtime/docs/operate/install.md has the steps.
apiVersion: v1
kind: ConfigMap
metadata:
  name: mesh
data:
  node.conf: |
    mesh {
      peer-name = ${POD}
      data-dir = /var/lib/mesh/data
      seeds = ["mesh-0.mesh-peers:7600", "mesh-1.mesh-peers:7600", "mesh-2.mesh-peers:7600"]
      expect = 3
      security.keys = /etc/mesh-keys/peer.pem
      http.host = "0.0.0.0"
      replication.link-port = 7601
    }
    pekko.remote.artery {
      canonical.hostname = ${POD}".mesh-peers"
      bind.hostname = "0.0.0.0"
    }
---
# The names under which peers find each other. They must resolve before a peer is ready.
apiVersion: v1
kind: Service
metadata:
  name: mesh-peers
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: mesh }
  ports:
    - { name: peers, port: 7600 }
    - { name: replicas, port: 7601 }
---
# The address for clients. It leads only to peers that take writes.
apiVersion: v1
kind: Service
metadata:
  name: mesh
spec:
  selector: { app: mesh }
  ports:
    - { name: https, port: 7070 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mesh
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: mesh }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mesh
spec:
  serviceName: mesh-peers
  replicas: 3
  # No peer is ready until a majority runs, so all must start at once.
  podManagementPolicy: Parallel
  # With that policy, a rolling update would restart a pod while another is down, and may ignore minReadySeconds.
  # So a change reaches a pod only when you delete the pod; runtime/docs/operate/install.md has the loop.
  updateStrategy:
    type: OnDelete
    rollingUpdate: null # removes the default from an existing StatefulSet
  selector:
    matchLabels: { app: mesh }
  template:
    metadata:
      labels: { app: mesh }
    spec:
      # Longer than mesh.node.grace-period, mesh.node.leave-timeout and the hook before-stop together.
      terminationGracePeriodSeconds: 90
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: { app: mesh }
      containers:
        - name: mesh
          image: mesh # replace this with the name in your registry
          imagePullPolicy: IfNotPresent
          args: [up, --config=/etc/mesh/node.conf]
          env:
            - name: POD
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
          ports:
            - { name: https, containerPort: 7070 }
          startupProbe:
            tcpSocket: { port: https }
            periodSeconds: 2
            failureThreshold: 150
          # A restart does not help a peer without a majority, so this probe checks only the process.
          livenessProbe:
            httpGet: { scheme: HTTPS, port: https, path: / }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { scheme: HTTPS, port: https, path: /v1/ready }
            periodSeconds: 5
            timeoutSeconds: 3
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/mesh }
            - { name: config, mountPath: /etc/mesh }
            - { name: keys, mountPath: /etc/mesh-keys }
      volumes:
        - name: config
          configMap: { name: mesh }
        - name: keys
          secret: { secretName: mesh-keys, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
