# A deployment of the Spring Boot example under autopilot. See docs/operations/kubernetes.md.
# Form the group once: kubectl exec visits-1 -- java -jar /srv/tools.jar admin bootstrap --nodes localhost:4000 --tls /mnt/tls/n1
apiVersion: v1
kind: ConfigMap
metadata: { name: visits }
data:
  # The voters. Pods see a change without a restart.
  hosts: |
    n1=visits-1.visits-peers:4000
    n2=visits-2.visits-peers:4000
    n3=visits-3.visits-peers:4000
  # A pod's address changes when it restarts, so the JVM must not cache lookups for long.
  dns.properties: |
    networkaddress.cache.ttl=1
    networkaddress.cache.negative.ttl=1
---
# DNS names of the members. They must resolve before the pods are ready, because readiness needs a quorum.
apiVersion: v1
kind: Service
metadata: { name: visits-peers }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app: visits }
  ports: [ { name: raft, port: 4000 } ]
---
apiVersion: v1
kind: Service
metadata: { name: visits }
spec:
  selector: { app: visits }
  ports: [ { name: http, port: 80, targetPort: 8080 } ]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: visits }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: visits } }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: visits }
spec:
  serviceName: visits-peers
  replicas: 3 # Shorten the list of hosts before you lower this.
  persistentVolumeClaimRetentionPolicy: { whenDeleted: Retain, whenScaled: Retain }
  ordinals: { start: 1 }
  podManagementPolicy: Parallel # Bootstrap needs all members, and an election needs two.
  # Update with rollout.sh. A RollingUpdate would stop a second voter while one is sick.
  # The null removes the defaults of an existing StatefulSet, which would otherwise refuse OnDelete.
  updateStrategy: { type: OnDelete, rollingUpdate: null }
  selector: { matchLabels: { app: visits } }
  template:
    metadata: { labels: { app: visits } }
    spec:
      terminationGracePeriodSeconds: 45
      securityContext: { runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      affinity:
        podAntiAffinity: # Each pod needs its own machine.
          requiredDuringSchedulingIgnoredDuringExecution:
            - { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: visits } } }
      containers:
        - name: visits
          image: bowline-visits:local
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ ALL ] } }
          # The first four options shorten the warm-up. The Dockerfile builds the cache.
          # The next two keep the JVM from using machine code that was built for another CPU.
          command: [ java, -XX:AOTCache=/srv/visits.aot, -XX:MaxInlineLevel=6, -XX:FreqInlineSize=100, -XX:InlineSmallCode=1000,
                     -XX:+UnlockDiagnosticVMOptions, -XX:-AOTAdapterCaching,
                     -XX:MaxRAMPercentage=60, -Djava.security.properties=/mnt/config/dns.properties, -jar, /srv/visits.jar ]
          env:
            - name: ORDINAL
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - { name: BOWLINE_NODE, value: n$(ORDINAL) }
            - { name: BOWLINE_AUTOPILOT_HOSTS_FILE, value: /mnt/config/hosts }
            - { name: BOWLINE_AUTOPILOT_DROP_AFTER, value: 2m } # After a scale-down, doctor reports the deleted pods for this long.
            - { name: BOWLINE_ADVERTISE, value: "visits-$(ORDINAL).visits-peers:4000" }
            - { name: BOWLINE_LISTEN, value: "0.0.0.0:4000" }
            - { name: BOWLINE_DIRECTORY, value: /mnt/data/visits }
            - { name: BOWLINE_PLAINTEXT, value: "false" }
            - { name: BOWLINE_TLS_CERTIFICATE, value: /mnt/tls/$(BOWLINE_NODE)/tls.crt }
            - { name: BOWLINE_TLS_KEY, value: /mnt/tls/$(BOWLINE_NODE)/tls.key }
            - { name: BOWLINE_TLS_AUTHORITIES, value: /mnt/tls/$(BOWLINE_NODE)/ca.crt }
          ports: [ { name: raft, containerPort: 4000 }, { name: http, containerPort: 8080 } ]
          resources: { requests: { cpu: "1", memory: 1Gi }, limits: { memory: 1Gi } }
          # Probes use HTTP because the kubelet's gRPC probe lacks TLS. Liveness checks the process; readiness checks the group.
          # Rebuilding a corrupt directory can delay startup by a minute.
          startupProbe: { httpGet: { path: /actuator/health/liveness, port: 8080 }, periodSeconds: 1, failureThreshold: 180 }
          livenessProbe: { httpGet: { path: /actuator/health/liveness, port: 8080 }, periodSeconds: 5, timeoutSeconds: 3, failureThreshold: 3 }
          readinessProbe: { httpGet: { path: /actuator/health/readiness, port: 8080 }, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 3 }
          lifecycle:
            # The pause lets the Service remove this pod. The node then transfers its leadership at SIGTERM.
            preStop: { exec: { command: [ sleep, "2" ] } }
          volumeMounts:
            - { name: data, mountPath: /mnt/data }
            - { name: config, mountPath: /mnt/config, readOnly: true }
            - { name: tls, mountPath: /mnt/tls, readOnly: true } # No subPath, which would block updates of renewed certificates.
      volumes:
        - name: tls
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret: { name: visits-n1, items: [ { key: tls.crt, path: n1/tls.crt }, { key: tls.key, path: n1/tls.key }, { key: ca.crt, path: n1/ca.crt } ] }
              - secret: { name: visits-n2, items: [ { key: tls.crt, path: n2/tls.crt }, { key: tls.key, path: n2/tls.key }, { key: ca.crt, path: n2/ca.crt } ] }
              - secret: { name: visits-n3, items: [ { key: tls.crt, path: n3/tls.crt }, { key: tls.key, path: n3/tls.key }, { key: ca.crt, path: n3/ca.crt } ] }
              - secret: { name: visits-n4, items: [ { key: tls.crt, path: n4/tls.crt }, { key: tls.key, path: n4/tls.key }, { key: ca.crt, path: n4/ca.crt } ] }
              - secret: { name: visits-n5, items: [ { key: tls.crt, path: n5/tls.crt }, { key: tls.key, path: n5/tls.key }, { key: ca.crt, path: n5/ca.crt } ] }
        - { name: config, projected: { sources: [ { configMap: { name: visits } } ] } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: { accessModes: [ ReadWriteOnce ], resources: { requests: { storage: 10Gi } } }
---
# Runs the CLI for rollout.sh. A member's own certificate cannot query the other members.
apiVersion: apps/v1
kind: Deployment
metadata: { name: visits-admin }
spec:
  selector: { matchLabels: { app: visits-admin } }
  template:
    metadata: { labels: { app: visits-admin } }
    spec:
      terminationGracePeriodSeconds: 1
      securityContext: { runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: admin
          image: bowline-visits:local
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ ALL ] } }
          command: [ sleep, infinity ]
          env:
            - { name: BOWLINE_NODES, value: "visits-1.visits-peers:4000,visits-2.visits-peers:4000,visits-3.visits-peers:4000" }
            - { name: BOWLINE_TLS, value: /mnt/tls }
          resources: { requests: { cpu: 500m, memory: 256Mi } } # Without a CPU request, can-stop times out on a busy machine.
          volumeMounts: [ { name: tls, mountPath: /mnt/tls, readOnly: true } ]
      volumes:
        - { name: tls, projected: { defaultMode: 288, sources: [ { secret: { name: visits-admin } } ] } }
---
# Choose a storage class that survives the loss of the cluster.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: visits-archive }
spec: { accessModes: [ ReadWriteOnce ], resources: { requests: { storage: 50Gi } } }
---
# Archives the group, so that it can be restored to any moment of the last week.
apiVersion: apps/v1
kind: Deployment
metadata: { name: visits-archiver }
spec:
  strategy: { type: Recreate } # Only one archiver can lock the archive.
  selector: { matchLabels: { app: visits-archiver } }
  template:
    metadata: { labels: { app: visits-archiver } }
    spec:
      securityContext: { runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: archiver
          image: bowline-visits:local
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ ALL ] } }
          # It waits up to an hour for the group to be formed.
          command: [ java, -Xmx256m, -jar, /srv/tools.jar, admin, archive, /mnt/archive, --group, main, --keep, 7d, --backup-after, 512MiB, --within, 1h ]
          env:
            - { name: BOWLINE_NODES, value: "visits-1.visits-peers:4000,visits-2.visits-peers:4000,visits-3.visits-peers:4000" }
            - { name: BOWLINE_TLS, value: /mnt/tls }
          resources: { requests: { cpu: 100m, memory: 768Mi }, limits: { memory: 768Mi } }
          readinessProbe: # Exit code 3 is a past gap, which would otherwise hide new problems for a week.
            # The command has its own, shorter timeout, because the kubelet's kills only the shell and leaves a zombie JVM.
            exec: { command: [ sh, -c, "timeout --foreground -s KILL 30 java -Xmx128m -XX:TieredStopAtLevel=1 -jar /srv/tools.jar archive list /mnt/archive --max-age 5m || [ $? = 3 ]" ] }
            periodSeconds: 60
            timeoutSeconds: 45
          volumeMounts:
            - { name: archive, mountPath: /mnt/archive }
            - { name: tls, mountPath: /mnt/tls, readOnly: true }
      volumes:
        - { name: archive, persistentVolumeClaim: { claimName: visits-archive } }
        - { name: tls, projected: { defaultMode: 288, sources: [ { secret: { name: visits-admin } } ] } }
