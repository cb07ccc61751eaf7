apiVersion: v1
kind: Pod
metadata: {name: web}
spec:
  nodeSelector: {disk: nvme}
  containers: [{name: web, image: nginx}]
