# A campaign in 100 parts, 20 at a time; see docs/development.md. Keep completions and --parts equal.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: bowline-summaries }
spec:
  accessModes: [ ReadWriteMany ]
  resources: { requests: { storage: 1Gi } }
---
apiVersion: batch/v1
kind: Job
metadata: { name: bowline-campaign }
spec:
  completionMode: Indexed
  completions: 100
  parallelism: 20
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules: # Retry only evicted pods, because a failing seed would fail again.
      - { action: FailIndex, onExitCodes: { operator: In, values: [ 1, 2 ] } }
  template:
    spec:
      restartPolicy: Never
      securityContext: { runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: simulate
          image: bowline-harness:local
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ ALL ] } }
          args: [ simulate, --seeds, "1..100000", --parts, "100", --summary, /summaries ]
          resources:
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 2Gi }
          volumeMounts: [ { name: summaries, mountPath: /summaries } ]
      volumes: [ { name: summaries, persistentVolumeClaim: { claimName: bowline-summaries } } ]
