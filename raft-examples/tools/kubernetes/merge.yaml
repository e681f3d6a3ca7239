# Behind campaign.yaml: its log is the sum, and it fails if a part has found something or is missing.
apiVersion: batch/v1
kind: Job
metadata: { name: bowline-merge }
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      securityContext: { runAsNonRoot: true, runAsUser: 10001, fsGroup: 10001 }
      containers:
        - name: merge
          image: bowline-tools
          args: [ simulate, merge, /summaries ]
          resources:
            requests: { cpu: "1", memory: 2Gi }
            limits: { memory: 2Gi }
          volumeMounts: [ { name: summaries, mountPath: /summaries } ]
      volumes: [ { name: summaries, persistentVolumeClaim: { claimName: bowline-summaries } } ]
