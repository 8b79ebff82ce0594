{{- $redis := printf "%s-redis" .Release.Name }}
{{- $sentinel := printf "%s-sentinel" .Release.Name }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $sentinel }}
spec:
  selector: { app: {{ $sentinel }} }
  ports: [{ port: 26379 }]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $sentinel }}
spec:
  replicas: 3
  selector:
    matchLabels: { app: {{ $sentinel }} }
  template:
    metadata:
      labels: { app: {{ $sentinel }} }
    spec:
      containers:
        - name: sentinel
          image: {{ .Values.image }}
          workingDir: /tmp
          command:
            - sh
            - -c
            - |
              # A sentinel starts from the server that has a replica.
              i=0
              until timeout 2 redis-cli -h {{ $redis }}-$i.{{ $redis }} info replication | grep -q state=online; do
                i=$((1 - i))
                sleep 0.5
              done
              cat >sentinel.conf <<END
              requirepass $REDISCLI_AUTH
              sentinel resolve-hostnames yes
              sentinel announce-hostnames yes
              sentinel monitor main {{ $redis }}-$i.{{ $redis }} 6379 2
              sentinel auth-pass main $REDISCLI_AUTH
              sentinel down-after-milliseconds main {{ .Values.downAfterMilliseconds }}
              sentinel failover-timeout main 3000
              END
              exec redis-server sentinel.conf --sentinel
          env:
            - name: REDISCLI_AUTH
              valueFrom: { secretKeyRef: { name: {{ $redis }}, key: password } }
          readinessProbe:
            exec: { command: [sh, -c, 'redis-cli -p 26379 sentinel ckquorum main | grep -q ^OK'] }
            periodSeconds: 2
