# Adds the users and the queue of this example, unless they exist.
apiVersion: batch/v1
kind: Job
metadata: {name: baton-users}
spec:
  ttlSecondsAfterFinished: 600
  template:
    spec:
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: admin
          image: baton-agent
          imagePullPolicy: IfNotPresent
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          env:
            - {name: BATON_MANAGER, value: "baton:7101"}
            - {name: BATON_TLS_DIR, value: /tls}
          command:
            - sh
            - -ec
            - |
              baton user show worker --timeout 10m || baton user add worker --allow 'consume:default'
              baton user show keda || baton user add keda --allow 'look:default'
              baton queue show default || baton queue set default --lease 30s
          volumeMounts:
            - {name: tls, mountPath: /tls, readOnly: true}
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tls, secret: {secretName: baton-user-admin, defaultMode: 0440}}
        - {name: data, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
