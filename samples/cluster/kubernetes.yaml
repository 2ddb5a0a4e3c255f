# Three members. Push the image and create the secret first: see functions/docs/operate/cluster.md.
apiVersion: v1
kind: Service
metadata:
  name: pipeline
spec:
  # Every member serves the API.
  selector: { app: pipeline }
  ports:
    - { name: http, port: 7071 }
---
# The events are in this member's volume. With EventHubsConnection in the secret, you do not need it.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: pipeline-front
spec:
  serviceName: pipeline
  replicas: 1
  selector:
    matchLabels: { app: pipeline, part: front }
  template:
    metadata:
      labels: { app: pipeline, part: front }
    spec:
      enableServiceLinks: false
      # A member drains for up to 35 seconds.
      terminationGracePeriodSeconds: 45
      # The image's user, app.
      securityContext: { runAsUser: 1654, fsGroup: 1654 }
      containers:
        - name: pipeline
          image: pipeline:1.7.0
          args: [serve, --cluster, --listen, 0.0.0.0, --name, $(POD_NAME), --advertise, $(POD_IP), --role, "timers,hubs"]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          envFrom:
            - secretRef: { name: pipeline }
          readinessProbe:
            tcpSocket: { port: 7071 }
          resources:
            requests: { cpu: 500m, memory: 1Gi }
          volumeMounts:
            - { name: home, mountPath: /home/app }
  volumeClaimTemplates:
    - metadata:
        name: home
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 80Gi }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pipeline-worker
spec:
  replicas: 2
  selector:
    matchLabels: { app: pipeline, part: worker }
  template:
    metadata:
      labels: { app: pipeline, part: worker }
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 45
      containers:
        - name: pipeline
          image: pipeline:1.7.0
          args:
            [serve, --cluster, --listen, 0.0.0.0, --name, $(POD_NAME), --advertise, $(POD_IP), --role, "tasks,streams,timers", --slots, "2"]
          env:
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_IP, valueFrom: { fieldRef: { fieldPath: status.podIP } } }
          envFrom:
            - secretRef: { name: pipeline }
          readinessProbe:
            tcpSocket: { port: 7071 }
          resources:
            requests: { cpu: "2", memory: 4Gi }
