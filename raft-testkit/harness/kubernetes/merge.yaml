# Run after campaign.yaml. Logs the merged results, and fails if any part failed or is missing.
apiVersion: batch/v1
kind: Job
metadata: { name: bowline-merge }
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      securityContext: { runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: merge
          image: bowline-harness:local
          imagePullPolicy: IfNotPresent
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ ALL ] } }
          args: [ simulate, merge, /summaries ]
          resources:
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 2Gi }
          volumeMounts: [ { name: summaries, mountPath: /summaries } ]
      volumes: [ { name: summaries, persistentVolumeClaim: { claimName: bowline-summaries } } ]
