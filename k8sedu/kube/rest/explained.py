"""The descriptions of kinds and fields that `kubectl explain` prints.

They cover the fields that an introductory course uses, in our own words. Other fields have only a
name and a type. Defaults are added from the classes.

Source: Kubernetes documentation, "Concepts" and the API reference.
"""

from collections.abc import Mapping
from functools import cache
from typing import Any

from k8sedu.kube.api.fields import Value, defaults_of
from k8sedu.kube.api.objects import autoscaling, pod, service, workloads
from k8sedu.kube.api.schema.table import fields

TABLE = """
* apiVersion: The API group and version of this object.
* kind: The kind of the object, such as Pod.
* metadata: The object's name, its labels, and data that the cluster records about it.
* spec: The desired state.
* status: The actual state. The cluster writes it, not you.
ObjectMeta: Name and metadata, with the same fields for all kinds.
ObjectMeta name: The name, unique for this kind in the namespace. It cannot be changed.
ObjectMeta namespace: The namespace of the object; `default` if not set.
ObjectMeta labels: Key-value pairs by which selectors find the object.
ObjectMeta annotations: Notes for programs and people. Selectors cannot use them.
ObjectMeta ownerReferences: The owners of this object. The object is deleted when all of them are gone.
ObjectMeta finalizers: Cleanup tasks that must finish before the object is removed.
ObjectMeta generation: A number that increases with every change of the desired state.
ObjectMeta resourceVersion: The version of the last change. Clients use it to detect concurrent changes.
ObjectMeta uid: A unique ID, which is never used again.
ObjectMeta generateName: A prefix for the name; the server appends five random characters.
ObjectMeta deletionTimestamp: The time at which a deleted object will be removed.
ObjectMeta creationTimestamp: The time at which the object was created.
ObjectMeta deletionGracePeriodSeconds: How long a deleted object may take to stop.
ObjectMeta managedFields: Which client has set which field. Server-side apply uses it to find conflicts.
Pod: One or more containers that run together on one node and share an IP address.
PodSpec: The containers of a Pod, and the rules for where it may run.
PodSpec containers: The containers, at least one.
PodSpec initContainers: Containers that run to completion, one after the other, before the others start.
PodSpec volumes: Volumes that the containers can mount.
PodSpec restartPolicy: When terminated containers are restarted: Always, OnFailure or Never.
PodSpec nodeSelector: Labels that a node must have.
PodSpec nodeName: The node of the Pod. The scheduler sets it.
PodSpec affinity: Rules for nodes, and for other Pods nearby, that the Pod prefers, requires or avoids.
PodSpec tolerations: The taints that the Pod tolerates.
PodSpec topologySpreadConstraints: How evenly similar Pods are spread over nodes or zones.
PodSpec priorityClassName: The priority of the Pod. A Pod with a higher priority may evict it.
PodSpec serviceAccountName: The service account that the Pod uses for requests to the API server.
PodSpec terminationGracePeriodSeconds: How long the containers may take to stop before they are killed.
PodSpec activeDeadlineSeconds: The Pod fails if it runs for longer than this number of seconds.
PodSpec schedulerName: The scheduler that chooses a node for the Pod.
PodSpec hostNetwork: Whether the Pod uses the network and the IP address of its node.
PodSpec automountServiceAccountToken: Whether containers get a token for requests to the API server.
PodSpec dnsConfig: Name servers and search domains in addition to those of `dnsPolicy`.
PodSpec dnsPolicy: Where names are resolved: ClusterFirst, ClusterFirstWithHostNet, Default (as on the node) or None.
PodSpec enableServiceLinks: Whether containers get environment variables with the addresses of Services.
PodSpec ephemeralContainers: Containers that `kubectl debug` adds to a running Pod.
PodSpec hostAliases: Lines that are added to `/etc/hosts`.
PodSpec hostIPC: Whether the Pod shares the interprocess communication of its node.
PodSpec hostPID: Whether containers see the processes of the node.
PodSpec hostUsers: Whether user IDs are the same as on the node. If not, root in a container is a different user there.
PodSpec hostname: The host name of the Pod; its own name if not set.
PodSpec imagePullSecrets: Secrets with the credentials for private registries.
PodSpec os: The operating system that the containers need.
PodSpec overhead: The resources that the Pod itself uses in addition to its containers.
PodSpec preemptionPolicy: Whether the scheduler may evict other Pods for this one: PreemptLowerPriority or Never.
PodSpec priority: The priority as a number. The server sets it from `priorityClassName`.
PodSpec readinessGates: Further conditions that must be true before the Pod is ready.
PodSpec resources: The requests and limits of the whole Pod.
PodSpec runtimeClassName: The container runtime that runs the Pod.
PodSpec schedulingGates: The scheduler ignores the Pod until this list is empty.
PodSpec securityContext: The user and group of all containers, and other security settings.
PodSpec serviceAccount: An older name of `serviceAccountName`.
PodSpec setHostnameAsFQDN: Whether the host name includes the domain.
PodSpec shareProcessNamespace: Whether the containers see each other's processes.
PodSpec subdomain: A subdomain for the DNS name of the Pod. It must be the name of a headless Service.
PodTemplateSpec: The template from which a controller creates Pods.
PodTemplateSpec metadata: The labels of the Pods.
PodTemplateSpec spec: The spec of the Pods.
Container: A program and its image.
Container name: The name, unique within the Pod.
Container image: The image with its tag: `nginx:1.27`. The default tag is `latest`.
Container imagePullPolicy: When the image is pulled: Always, IfNotPresent or Never.
Container command: The command to run instead of the image's entrypoint.
Container args: The arguments of the command.
Container workingDir: The directory in which the command starts.
Container env: Environment variables.
Container envFrom: ConfigMaps and Secrets whose entries all become environment variables.
Container ports: The ports on which the program listens. They are open even if they are not listed here.
Container resources: The CPU and memory that the container requests, and its limits.
Container volumeMounts: Where the Pod's volumes appear in the container.
Container readinessProbe: Checks whether the container can serve requests. Services send traffic only while it succeeds.
Container livenessProbe: Checks whether the container still works. If it fails, the container is restarted.
Container startupProbe: Checks whether the container has started. The other probes begin after it succeeds.
Container lifecycle: Actions to run right after the start and before the container stops.
Container securityContext: The user that runs the program, and its privileges on the node.
Container resizePolicy: Whether a change of a resource restarts the container.
Container restartPolicy: `Always` turns an init container into a sidecar, which keeps running.
Container stdin: Whether the program can read input from clients.
Container stdinOnce: Whether the input ends when the first client disconnects.
Container terminationMessagePath: The file in which the program can leave a message when it ends.
Container terminationMessagePolicy: File, or FallbackToLogsOnError to use the end of the log after an error.
Container tty: Whether the program gets a terminal. It needs `stdin`.
Container volumeDevices: Volumes that the container uses as block devices.
ContainerPort containerPort: The port number.
ContainerPort name: A name by which a Service can refer to the port.
ContainerPort hostPort: A port of the node that also leads to this port.
ContainerPort protocol: TCP, UDP or SCTP.
EnvVar name: The name of the variable.
EnvVar value: The value of the variable.
EnvVar valueFrom: The source of the value: a ConfigMap, a Secret or a field of the Pod.
Probe httpGet: An HTTP GET request. A status from 200 to 399 is a success.
Probe exec: A command to run in the container. Exit code 0 is a success.
Probe tcpSocket: A TCP port. The probe succeeds if the port accepts a connection.
Probe initialDelaySeconds: Seconds from the start of the container to the first probe.
Probe periodSeconds: Seconds between two probes.
Probe timeoutSeconds: Seconds after which a probe without a response fails.
Probe failureThreshold: Number of consecutive failed probes that count as a failure.
Probe successThreshold: Number of consecutive successful probes that end a failure.
Probe grpc: A gRPC health check.
Probe terminationGracePeriodSeconds: How long the container may take to stop after this probe has failed.
ResourceRequirements requests: The amounts reserved on the node. The scheduler uses only these.
ResourceRequirements limits: The maximum amounts. Above its CPU limit a container is throttled; above its memory limit it is killed.
VolumeMount name: The name of the Pod's volume.
VolumeMount mountPath: The directory in the container.
VolumeMount readOnly: Whether the volume is read-only in the container.
VolumeMount subPath: A directory or file of the volume to mount instead of the whole volume.
VolumeMount subPathExpr: Like `subPath`, with environment variables as `$(NAME)`.
VolumeMount mountPropagation: Whether mounts that are added later become visible on the other side.
Deployment: Keeps a number of identical Pods running, and replaces them step by step when their template changes.
DeploymentSpec replicas: Desired number of Pods.
DeploymentSpec selector: The labels by which the Deployment finds its Pods. The template must have them, and they cannot be changed.
DeploymentSpec template: The template of the Pods. Changing it starts a rollout.
DeploymentSpec strategy: How old Pods are replaced.
DeploymentSpec minReadySeconds: How long a Pod must be ready before it counts as available.
DeploymentSpec revisionHistoryLimit: How many old ReplicaSets are kept for `kubectl rollout undo`.
DeploymentSpec progressDeadlineSeconds: A rollout fails after this number of seconds without progress.
DeploymentSpec paused: Whether changes of the template wait until the Deployment is resumed.
DeploymentStrategy type: RollingUpdate replaces Pods step by step, Recreate all at once.
DeploymentStrategy rollingUpdate: The size of the steps.
RollingUpdateDeployment maxSurge: Maximum number of Pods above the desired number, as a number or a percentage.
RollingUpdateDeployment maxUnavailable: Maximum number of unavailable Pods, as a number or a percentage.
ReplicaSet: Keeps a number of identical Pods running. A Deployment creates one for each version of its template.
ReplicaSetSpec replicas: Desired number of Pods.
ReplicaSetSpec selector: The labels by which the ReplicaSet finds its Pods.
ReplicaSetSpec template: The template of the Pods.
ReplicaSetSpec minReadySeconds: How long a Pod must be ready before it counts as available.
StatefulSet: Runs Pods that each keep their own name and their own volumes.
StatefulSetSpec serviceName: The Service that gives each Pod a DNS name.
StatefulSetSpec volumeClaimTemplates: PersistentVolumeClaims that are created for each Pod. A Pod keeps them when it restarts.
StatefulSetSpec podManagementPolicy: OrderedReady creates one Pod after the other, Parallel all at once.
StatefulSetSpec replicas: Desired number of Pods.
StatefulSetSpec selector: The labels by which the StatefulSet finds its Pods. They cannot be changed.
StatefulSetSpec template: The template of the Pods.
StatefulSetSpec updateStrategy: RollingUpdate replaces the Pods from the last to the first; OnDelete waits until you delete them.
StatefulSetSpec minReadySeconds: How long a Pod must be ready before it counts as available.
StatefulSetSpec revisionHistoryLimit: How many old versions are kept for `kubectl rollout undo`.
StatefulSetSpec ordinals: The number of the first Pod.
StatefulSetSpec persistentVolumeClaimRetentionPolicy: Whether the claims are deleted with the StatefulSet, or when it shrinks.
DaemonSet: Runs one Pod on every node, or on every matching node.
Job: Runs Pods until enough of them have succeeded.
JobSpec completions: How many Pods must succeed.
JobSpec parallelism: Maximum number of Pods that run at the same time.
JobSpec backoffLimit: Number of retries before the Job fails.
JobSpec ttlSecondsAfterFinished: Seconds after which a finished Job is deleted.
JobSpec activeDeadlineSeconds: The Job fails and its Pods are stopped if it takes longer than this number of seconds.
JobSpec completionMode: NonIndexed, or Indexed to give each Pod a number.
JobSpec template: The template of the Pods. Its restart policy must be OnFailure or Never.
JobSpec suspend: Whether the Job has no Pods until it is resumed.
JobSpec selector: The labels by which the Job finds its Pods. The server sets it.
JobSpec manualSelector: Whether you set the selector yourself.
JobSpec podFailurePolicy: Which failures end the Job at once, and which do not count.
JobSpec podReplacementPolicy: Whether a Pod is replaced when it is being stopped, or only after it has failed.
JobSpec successPolicy: When an indexed Job has succeeded before all of its Pods have.
JobSpec backoffLimitPerIndex: Number of retries for each number of an indexed Job.
JobSpec maxFailedIndexes: Number of indexes that may fail before the whole Job fails.
CronJob: Creates Jobs on a schedule.
CronJobSpec schedule: The schedule in cron format: minute, hour, day of the month, month and day of the week.
CronJobSpec concurrencyPolicy: What happens if the previous Job is still running: Allow, Forbid or Replace.
CronJobSpec suspend: Whether the creation of Jobs is suspended.
CronJobSpec jobTemplate: The template of the Jobs.
CronJobSpec startingDeadlineSeconds: A Job that could not start within this number of seconds is skipped.
CronJobSpec successfulJobsHistoryLimit: Number of succeeded Jobs to keep.
CronJobSpec failedJobsHistoryLimit: Number of failed Jobs to keep.
CronJobSpec timeZone: The time zone of the schedule, such as Europe/Zurich.
Service: One address for all Pods with certain labels.
ServiceSpec selector: The labels of the Pods that receive the traffic.
ServiceSpec ports: The ports of the Service, and the ports of the Pods to which they lead.
ServiceSpec type: ClusterIP (only in the cluster), NodePort (through every node), LoadBalancer (from outside) or ExternalName (a DNS alias).
ServiceSpec clusterIP: The IP address within the cluster. `None` makes the Service headless: DNS returns the addresses of its Pods.
ServiceSpec clusterIPs: All IP addresses within the cluster.
ServiceSpec externalIPs: Addresses outside the cluster at which nodes also accept traffic for the Service.
ServiceSpec externalName: The DNS name to which a Service of type ExternalName refers.
ServiceSpec externalTrafficPolicy: Cluster, or Local to send traffic only to Pods on the same node, which see the client's address.
ServiceSpec internalTrafficPolicy: Cluster, or Local to send traffic from Pods only to Pods on the same node.
ServiceSpec ipFamilies: IPv4, IPv6 or both.
ServiceSpec ipFamilyPolicy: SingleStack, PreferDualStack or RequireDualStack.
ServiceSpec loadBalancerIP: The address that the load balancer should have. Not every cloud supports it.
ServiceSpec loadBalancerClass: The implementation of the load balancer.
ServiceSpec loadBalancerSourceRanges: The clients that the load balancer accepts.
ServiceSpec allocateLoadBalancerNodePorts: Whether a Service of type LoadBalancer gets node ports.
ServiceSpec healthCheckNodePort: The port at which load balancers check nodes, if `externalTrafficPolicy` is Local.
ServiceSpec publishNotReadyAddresses: Whether DNS also returns Pods that are not ready.
ServiceSpec sessionAffinity: None, or ClientIP to send all connections of a client to the same Pod.
ServiceSpec sessionAffinityConfig: How long a client stays with its Pod.
ServiceSpec trafficDistribution: Which Pods are preferred, such as PreferSameZone.
ServicePort port: The port of the Service.
ServicePort targetPort: The port of the Pods, as a number or a name; the same as `port` by default.
ServicePort nodePort: The port on every node, for a Service of type NodePort or LoadBalancer.
ServicePort name: The name of the port. It is required if the Service has several ports.
ServicePort protocol: TCP, UDP or SCTP.
ServicePort appProtocol: The protocol of the application, such as http.
ConfigMap: Configuration as key-value pairs.
ConfigMap data: The values by key.
ConfigMap immutable: Whether the data can no longer be changed.
ConfigMap binaryData: Values that are not text, in base64.
Secret: Passwords and keys, encoded in base64. Everyone who may read Secrets can decode them.
Secret data: The values by key, in base64.
Secret stringData: Values as plain text. The server moves them to `data`.
Secret type: What the Secret contains, such as Opaque or kubernetes.io/tls.
Secret immutable: Whether the data can no longer be changed.
Namespace: A scope for names: objects in different namespaces may have the same name.
Node: A machine that runs Pods.
NodeSpec taints: Taints keep Pods away that do not tolerate them.
NodeSpec unschedulable: Whether the scheduler places no new Pods here. `kubectl cordon` sets it.
NodeSpec podCIDR: The IP addresses for the Pods of this node.
PersistentVolumeClaim: A request for storage.
PersistentVolumeClaimSpec accessModes: How nodes may mount the volume: by one node or by many, read-only or also for writing.
PersistentVolumeClaimSpec storageClassName: The StorageClass of the volume.
PersistentVolumeClaimSpec resources: The size of the volume, as `requests.storage`.
PersistentVolumeClaimSpec selector: The labels that the volume must have.
PersistentVolumeClaimSpec volumeName: The PersistentVolume to use.
PersistentVolumeClaimSpec volumeMode: Filesystem, or Block for a block device.
PersistentVolumeClaimSpec dataSource: A snapshot or claim whose data the new volume contains.
HorizontalPodAutoscaler: Adjusts the number of Pods to the load.
V2HorizontalPodAutoscalerSpec minReplicas: Minimum number of Pods.
V2HorizontalPodAutoscalerSpec maxReplicas: Maximum number of Pods.
V2HorizontalPodAutoscalerSpec metrics: The metrics to measure, and their target values.
V2HorizontalPodAutoscalerSpec scaleTargetRef: The workload whose replicas are adjusted.
PodStatus phase: Pending, Running, Succeeded, Failed or Unknown.
PodStatus conditions: Whether the Pod is scheduled, initialized and ready.
PodStatus containerStatuses: The state of each container.
PodStatus initContainerStatuses: The state of each init container.
PodStatus hostIP: The IP address of the node.
PodStatus podIP: The IP address of the Pod.
PodStatus podIPs: All IP addresses of the Pod.
PodStatus qosClass: Guaranteed, Burstable or BestEffort. It follows from the requests and limits.
PodStatus reason: Why the Pod is in this phase, such as Evicted.
PodStatus message: Details about the reason.
PodStatus startTime: The time at which the kubelet received the Pod.
PodStatus nominatedNodeName: The node on which the scheduler evicts other Pods to make room for this one.
ContainerStatus name: The name of the container.
ContainerStatus state: Waiting, running or terminated, with details.
ContainerStatus lastState: How the previous run of the container ended.
ContainerStatus ready: Whether the container passes its readiness probe.
ContainerStatus restartCount: How many times the container was restarted.
ContainerStatus image: The image that the container runs.
ContainerStatus imageID: The image with its digest.
ContainerStatus containerID: The ID of the container on its node.
ContainerStatus started: Whether the container has started and has passed its startup probe.
EnvVarSource configMapKeyRef: A key of a ConfigMap.
EnvVarSource secretKeyRef: A key of a Secret.
EnvVarSource fieldRef: A field of the Pod, such as `metadata.name` or `status.podIP`.
EnvVarSource resourceFieldRef: A request or limit of a container, such as `limits.cpu`.
EnvFromSource configMapRef: The ConfigMap.
EnvFromSource secretRef: The Secret.
EnvFromSource prefix: Text to put before each name.
ConfigMapKeySelector name: The name of the ConfigMap.
ConfigMapKeySelector key: The key.
ConfigMapKeySelector optional: Whether the container starts even if the ConfigMap or the key is missing.
SecretKeySelector name: The name of the Secret.
SecretKeySelector key: The key.
SecretKeySelector optional: Whether the container starts even if the Secret or the key is missing.
HTTPGetAction path: The path to request.
HTTPGetAction port: The port of the container, as a number or a name.
HTTPGetAction host: The host to connect to; the Pod itself if not set.
HTTPGetAction scheme: HTTP or HTTPS.
HTTPGetAction httpHeaders: Headers of the request.
ExecAction command: The command with its arguments. It does not run in a shell.
TCPSocketAction port: The port of the container, as a number or a name.
TCPSocketAction host: The host to connect to; the Pod itself if not set.
GRPCAction port: The port of the service.
GRPCAction service: The name of the service to check.
Lifecycle postStart: An action right after the start of the container.
Lifecycle preStop: An action before the container is stopped. It counts towards the grace period.
LifecycleHandler exec: A command to run in the container.
LifecycleHandler httpGet: An HTTP GET request.
LifecycleHandler sleep: A pause.
SecurityContext allowPrivilegeEscalation: Whether a process can gain more privileges than its parent.
SecurityContext capabilities: Linux capabilities to add or drop.
SecurityContext privileged: Whether the container has almost the same access as processes on the node.
SecurityContext readOnlyRootFilesystem: Whether the container can write to its volumes only.
SecurityContext runAsUser: The user ID that runs the program.
SecurityContext runAsGroup: The group ID of the program.
SecurityContext runAsNonRoot: Whether the container may start only if its user is not root.
SecurityContext seccompProfile: A profile that limits system calls.
SecurityContext appArmorProfile: An AppArmor profile.
SecurityContext seLinuxOptions: The SELinux labels of the container.
PodSecurityContext runAsUser: The user ID that runs the programs of all containers.
PodSecurityContext runAsGroup: The group ID of the programs.
PodSecurityContext runAsNonRoot: Whether containers may start only if their user is not root.
PodSecurityContext fsGroup: The group that owns the files of the volumes.
PodSecurityContext fsGroupChangePolicy: When the owner of files is changed: Always, or OnRootMismatch only if the folder has another one.
PodSecurityContext supplementalGroups: Further groups of the programs.
PodSecurityContext sysctls: Kernel parameters to set.
PodSecurityContext seccompProfile: A profile that limits system calls.
PodSecurityContext appArmorProfile: An AppArmor profile.
PodSecurityContext seLinuxOptions: The SELinux labels of all containers.
Capabilities add: Capabilities to add, such as NET_ADMIN.
Capabilities drop: Capabilities to remove, or ALL.
Volume name: The name by which containers mount the volume.
Volume emptyDir: An empty directory that exists as long as the Pod.
Volume configMap: The entries of a ConfigMap as files.
Volume secret: The entries of a Secret as files.
Volume persistentVolumeClaim: The volume of a PersistentVolumeClaim.
Volume hostPath: A file or directory of the node.
Volume downwardAPI: Fields of the Pod as files.
Volume projected: Several sources in one directory.
Volume ephemeral: A volume with its own claim, which is deleted with the Pod.
Volume image: The files of an image.
Volume nfs: A directory of an NFS server.
Volume csi: A volume of a storage driver.
EmptyDirVolumeSource medium: Memory for a file system in memory; the node's disk if not set.
EmptyDirVolumeSource sizeLimit: The Pod is evicted if the files take more space than this.
HostPathVolumeSource path: The path on the node.
HostPathVolumeSource type: What must exist there, such as Directory or DirectoryOrCreate. If not set, it is not checked.
ConfigMapVolumeSource name: The name of the ConfigMap.
ConfigMapVolumeSource items: The keys to mount, with their paths. If not set, all of them.
ConfigMapVolumeSource defaultMode: The mode of the files.
ConfigMapVolumeSource optional: Whether the Pod starts even if the ConfigMap is missing.
SecretVolumeSource secretName: The name of the Secret.
SecretVolumeSource items: The keys to mount, with their paths. If not set, all of them.
SecretVolumeSource defaultMode: The mode of the files.
SecretVolumeSource optional: Whether the Pod starts even if the Secret is missing.
PersistentVolumeClaimVolumeSource claimName: The name of the claim, in the namespace of the Pod.
PersistentVolumeClaimVolumeSource readOnly: Whether all containers mount it read-only.
KeyToPath key: The key.
KeyToPath path: The path of the file.
KeyToPath mode: The mode of the file.
Toleration key: The key of the taint. If it is empty and the operator is Exists, all taints match.
Toleration operator: Equal compares the value, Exists does not.
Toleration value: The value of the taint.
Toleration effect: NoSchedule, PreferNoSchedule or NoExecute. If not set, all effects match.
Toleration tolerationSeconds: How long the Pod stays on the node after a taint with the effect NoExecute appears.
Taint key: The key of the taint.
Taint value: The value of the taint.
Taint effect: NoSchedule, PreferNoSchedule or NoExecute.
Affinity nodeAffinity: Rules for the labels of nodes.
Affinity podAffinity: Rules for Pods that should run nearby.
Affinity podAntiAffinity: Rules for Pods that should not run nearby.
NodeAffinity requiredDuringSchedulingIgnoredDuringExecution: Rules that a node must match.
NodeAffinity preferredDuringSchedulingIgnoredDuringExecution: Rules with weights. The scheduler prefers nodes that match them.
PodAffinity requiredDuringSchedulingIgnoredDuringExecution: Rules that must be met.
PodAffinity preferredDuringSchedulingIgnoredDuringExecution: Rules with weights, which the scheduler prefers to meet.
PodAntiAffinity requiredDuringSchedulingIgnoredDuringExecution: Rules that must be met.
PodAntiAffinity preferredDuringSchedulingIgnoredDuringExecution: Rules with weights, which the scheduler prefers to meet.
NodeSelector nodeSelectorTerms: A node must match at least one of these terms.
NodeSelectorTerm matchExpressions: Conditions for labels. All of them must hold.
NodeSelectorTerm matchFields: Conditions for fields of the node. All of them must hold.
NodeSelectorRequirement key: The label.
NodeSelectorRequirement operator: In, NotIn, Exists, DoesNotExist, Gt or Lt.
NodeSelectorRequirement values: The values to compare with.
LabelSelector matchLabels: Labels with the values that they must have.
LabelSelector matchExpressions: Conditions for labels. All of them must hold.
LabelSelectorRequirement key: The label.
LabelSelectorRequirement operator: In, NotIn, Exists or DoesNotExist.
LabelSelectorRequirement values: The values to compare with.
DaemonSetSpec selector: The labels by which the DaemonSet finds its Pods. They cannot be changed.
DaemonSetSpec template: The template of the Pods. Its node selector determines the nodes.
DaemonSetSpec updateStrategy: RollingUpdate replaces the Pods node by node; OnDelete waits until you delete them.
DaemonSetSpec minReadySeconds: How long a Pod must be ready before it counts as available.
DaemonSetSpec revisionHistoryLimit: How many old versions are kept for `kubectl rollout undo`.
JobTemplateSpec metadata: The labels and annotations of the Jobs.
JobTemplateSpec spec: The spec of the Jobs.
Ingress: Routes HTTP requests from outside to Services, by host and path. It needs an Ingress controller.
IngressSpec ingressClassName: The Ingress controller that should handle it.
IngressSpec rules: The hosts and paths.
IngressSpec defaultBackend: The Service for requests that match no rule.
IngressSpec tls: The hosts for which the controller uses a certificate.
IngressRule host: The host name. If not set, the rule applies to all of them.
IngressRule http: The paths.
HTTPIngressPath path: The path of the request.
HTTPIngressPath pathType: Exact, Prefix or ImplementationSpecific.
HTTPIngressPath backend: The Service that receives the request.
NetworkPolicy: Which connections the selected Pods accept and open. A Pod without any policy allows all of them.
NetworkPolicySpec podSelector: The Pods to which the policy applies. An empty selector selects all Pods of the namespace.
NetworkPolicySpec ingress: The incoming connections that are allowed.
NetworkPolicySpec egress: The outgoing connections that are allowed.
NetworkPolicySpec policyTypes: Ingress, Egress or both: the directions in which everything else is denied.
NetworkPolicyIngressRule from: The clients. If not set, all of them.
NetworkPolicyIngressRule ports: The ports. If not set, all of them.
NetworkPolicyEgressRule to: The servers. If not set, all of them.
NetworkPolicyEgressRule ports: The ports. If not set, all of them.
NetworkPolicyPeer podSelector: Pods with these labels.
NetworkPolicyPeer namespaceSelector: Pods in namespaces with these labels.
NetworkPolicyPeer ipBlock: A range of IP addresses.
PersistentVolume: Storage that a PersistentVolumeClaim can use.
PersistentVolumeSpec capacity: The size of the volume.
PersistentVolumeSpec accessModes: How nodes may mount the volume: ReadWriteOnce, ReadOnlyMany, ReadWriteMany or ReadWriteOncePod.
PersistentVolumeSpec storageClassName: Claims with this StorageClass can use the volume.
PersistentVolumeSpec persistentVolumeReclaimPolicy: What happens to the volume after its claim is deleted: Retain or Delete.
PersistentVolumeSpec claimRef: The claim that uses the volume.
PersistentVolumeSpec hostPath: A directory of the node, for tests on a single node.
PersistentVolumeSpec local: A disk of a node.
PersistentVolumeSpec nfs: A directory of an NFS server.
PersistentVolumeSpec csi: A volume of a storage driver.
PersistentVolumeSpec nodeAffinity: The nodes that can mount the volume.
PersistentVolumeSpec volumeMode: Filesystem, or Block for a block device.
PersistentVolumeSpec mountOptions: Options for mounting, such as `ro`.
StorageClass: How volumes are created for claims.
StorageClass provisioner: The driver that creates the volumes.
StorageClass parameters: Settings of the driver.
StorageClass reclaimPolicy: What happens to a volume after its claim is deleted: Delete or Retain.
StorageClass volumeBindingMode: Immediate, or WaitForFirstConsumer to create a volume when a Pod needs it.
StorageClass allowVolumeExpansion: Whether claims can be made larger.
ResourceQuota: Limits what all objects of a namespace use together.
ResourceQuotaSpec hard: Resource or kind, with its maximum.
ResourceQuotaSpec scopes: The Pods that count, such as BestEffort.
LimitRange: Limits and defaults for the containers, Pods and claims of a namespace.
LimitRangeSpec limits: The limits for each type.
LimitRangeItem type: Container, Pod or PersistentVolumeClaim.
LimitRangeItem min: The smallest amounts that are allowed.
LimitRangeItem max: The largest amounts that are allowed.
LimitRangeItem default: The limits of containers that have none.
LimitRangeItem defaultRequest: The requests of containers that have none.
LimitRangeItem maxLimitRequestRatio: How many times larger than the request a limit may be.
ServiceAccount: An identity for programs in Pods.
ServiceAccount imagePullSecrets: Secrets with which the account's Pods pull images.
ServiceAccount automountServiceAccountToken: Whether its Pods get a token.
ServiceAccount secrets: Secrets that belong to the account.
Role: Permissions in one namespace.
Role rules: What is allowed. Everything else is denied.
ClusterRole: Permissions in the whole cluster.
ClusterRole rules: What is allowed. Everything else is denied.
PolicyRule apiGroups: API groups; the empty string is the core group.
PolicyRule resources: Resources, such as `pods` or `pods/log`.
PolicyRule resourceNames: The names of single objects. If not set, the rule applies to all of them.
PolicyRule verbs: What is allowed: get, list, watch, create, update, patch, delete.
PolicyRule nonResourceURLs: Paths that are not objects, such as `/healthz`.
RoleBinding: Gives the permissions of a role to users, groups and service accounts.
RoleBinding roleRef: The role. It cannot be changed.
RoleBinding subjects: The users, groups and service accounts.
ClusterRoleBinding: Gives the permissions of a ClusterRole in the whole cluster.
ClusterRoleBinding roleRef: The role. It cannot be changed.
ClusterRoleBinding subjects: The users, groups and service accounts.
PodDisruptionBudget: How many Pods may be unavailable because of planned work, such as `kubectl drain`.
PodDisruptionBudgetSpec selector: The labels of the Pods.
PodDisruptionBudgetSpec minAvailable: Number or percentage of Pods that must stay available.
PodDisruptionBudgetSpec maxUnavailable: Number or percentage of Pods that may be unavailable.
"""


@cache
def _load_descriptions() -> Mapping[str, str]:
    return dict(line.split(": ", 1) for line in TABLE.strip().splitlines())


@cache
def _load_defaults() -> Mapping[str, Mapping[str, Any]]:
    """Return the fields with a default, by type."""
    return {
        name: dict(defaults_of(attribute))
        for module in (autoscaling, pod, service, workloads)
        for name, attribute in vars(module).items()
        if isinstance(attribute, type) and issubclass(attribute, Value)
    }


def describe_api_field(type_name: str, field: str = "") -> str:
    """Return the description of a type or of one of its fields; "" if there is none.

    >>> (
    ...     describe_api_field("DeploymentSpec", "replicas"),
    ...     describe_api_field("Pod", "kind"),
    ...     describe_api_field("PodSpec", "workloadRef"),
    ... )
    ('Desired number of Pods; 1 by default.', 'The kind of the object, such as Pod.', '')
    """
    if not field:
        return _load_descriptions().get(type_name.removeprefix("V2"), "")
    is_kind = {"apiVersion", "kind", "metadata"} <= fields(type_name).keys()
    sentence = _load_descriptions().get(f"{type_name} {field}", "")
    if not sentence and is_kind:
        sentence = _load_descriptions().get(f"* {field}", "")
    default = _load_defaults().get(type_name.removeprefix("V2"), {}).get(field)
    return f"{sentence[:-1]}; {default} by default." if sentence and default else sentence
