{{- $redis := printf "%s-redis" .Release.Name }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $redis }}
  namespace: {{ .Release.Namespace }}
data:
  password: {{ .Values.password | b64enc }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $redis }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: {{ $redis }} }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $redis }}
spec:
  serviceName: {{ $redis }}
  replicas: 2
  selector:
    matchLabels: { app: {{ $redis }} }
  template:
    metadata:
      labels: { app: {{ $redis }} }
    spec:
      containers:
        - name: redis
          image: {{ .Values.image }}
          workingDir: /data
          command:
            - sh
            - -c
            - |
              # The configuration is written only once, because the sentinels record each failover in it.
              if [ ! -e redis.conf ]; then
                cat >redis.conf <<END
              requirepass $REDISCLI_AUTH
              masterauth $REDISCLI_AUTH
              replica-announce-ip $HOSTNAME.{{ $redis }}
              repl-diskless-sync-delay 0
              appendonly yes
              END
                [ "$HOSTNAME" = {{ $redis }}-0 ] || echo 'replicaof {{ $redis }}-0.{{ $redis }} 6379' >>redis.conf
              fi
              exec redis-server redis.conf
          env:
            - name: REDISCLI_AUTH
              valueFrom: { secretKeyRef: { name: {{ $redis }}, key: password } }
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 1Gi } }
