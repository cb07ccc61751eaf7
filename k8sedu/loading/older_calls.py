"""The arguments and members of earlier releases, each with today's name.

Every table is organized by today's module. `k8sedu/loading/renamed_calls.py` applies the rows of a
module when the module is loaded. A row is right only if the meaning is the same under both names.
"""

KEYWORDS = {
    "k8sedu.borg.sim.estimates": {"Estimates.hear": {"news": "differences"}},
    "k8sedu.borg.sim.machines": {"Machines": {"told": "on_event"}},
    "k8sedu.borg.sim.masters": {"Masters": {"told": "on_event", "settled": "on_commit"}},
    "k8sedu.borg.sim.polls": {"Polls": {"told": "on_event"}},
    "k8sedu.borg.sim.scheduling": {"SchedulerProcess.hear": {"how": "status"}},
    "k8sedu.borg.sim.world": {"World.considered": {"chosen": "chosen_machine"}},
    "k8sedu.cli.kube.route.request": {
        "request_of": {"wish": "options"},
        "tables_of": {"wish": "options"},
    },
    "k8sedu.cli.kube.run.connection": {
        "Connection.create": {"found": "api_object"},
        "Connection.update": {"found": "api_object"},
    },
    "k8sedu.course.glossary": {"Term.link": {"shown": "text"}},
    "k8sedu.course.lessons": {
        "_Current.enter": {"spoken": "language_code"},
        "_Current.add": {"posed": "exercise"},
    },
    "k8sedu.docker.sim.run": {"Run.happen": {"order": "command"}},
    "k8sedu.etcd.agreement": {"Agreement.applied": {"now": "result"}},
    "k8sedu.etcd.lab.lease_actions": {"CrashMarkers.handle": {"m": "moment"}},
    "k8sedu.etcd.sim.clients": {"Client": {"habit": "behavior"}},
    "k8sedu.etcd.store.ranges": {"arrange": {"found": "kvs"}},
    "k8sedu.etcd.store.txn": {"holds": {"found": "kvs"}},
    "k8sedu.homework.assignment.split": {"checks": {"found": "test"}},
    "k8sedu.homework.judges.pods.probes": {"pod_of": {"found": "deployment"}},
    "k8sedu.homework.marking.input_files": {
        "list_run_inputs": {"found": "entries", "loaded": "assignment", "place": "notebook_path"}
    },
    "k8sedu.homework.reports.similarity": {"page": {"found": "similar_pairs"}},
    "k8sedu.homework.reports.sweep": {"differences": {"found": "scores"}},
    "k8sedu.homework.reports.trial": {"differences": {"found": "findings"}},
    "k8sedu.homework.submissions.matching": {"SenderMatcher.twins": {"by": "sender"}},
    "k8sedu.kube.controllers.autoscaling.controller": {
        "Options": {"patience": "cpu_initialization"}
    },
    "k8sedu.kube.controllers.autoscaling.decision": {"Decision": {"advice": "recommendation"}},
    "k8sedu.kube.controllers.autoscaling.metrics": {"recommended_replicas": {"question": "query"}},
    "k8sedu.kube.controllers.autoscaling.replicas": {
        "Workload": {"patience": "cpu_initialization"}
    },
    "k8sedu.kube.controllers.deployments.controller": {
        "new_replica_set": {"family": "replica_sets"},
        "obsolete": {"family": "replica_sets"},
        "plan": {"family": "replica_sets"},
    },
    "k8sedu.kube.controllers.deployments.deployment_status": {
        "rollout_status": {"family": "replica_sets"}
    },
    "k8sedu.kube.controllers.deployments.replicaset": {"selector_of": {"found": "replicated"}},
    "k8sedu.kube.controllers.deployments.revisions": {
        "new_annotations": {"family": "replica_sets"},
        "size_of": {"found": "replica_set"},
    },
    "k8sedu.kube.controllers.deployments.rolling": {"is_scaled": {"family": "replica_sets"}},
    "k8sedu.kube.controllers.nodes.node_lifecycle": {
        "NodeLifecycleController": {"pace": "eviction_rates", "patience": "config"}
    },
    "k8sedu.kube.controllers.nodes.zone_disruption": {
        "Zones": {"pace": "rates"},
        "every_ms": {"pace": "rates"},
    },
    "k8sedu.kube.controllers.runtime.ownership": {
        "Dependents.is_managed": {"found": "api_object"},
        "has_template": {"found": "replica_set"},
    },
    "k8sedu.kube.controllers.services.endpointslice": {"is_owned": {"found": "api_object"}},
    "k8sedu.kube.controllers.services.endpointslice_mirroring": {
        "is_mirrored": {"found": "endpoints"}
    },
    "k8sedu.kube.controllers.statefulsets.claims": {
        "has_other_controller": {"found": "stateful_set"},
        "has_right_owner": {"found": "stateful_set"},
        "owner_of": {"found": "stateful_set"},
        "policy_of": {"found": "stateful_set"},
    },
    "k8sedu.kube.controllers.statefulsets.plan": {
        "draft": {"found": "stateful_set"},
        "members_of": {"found": "stateful_set"},
        "partition_of": {"found": "stateful_set"},
    },
    "k8sedu.kube.controllers.statefulsets.pods": {
        "claim_name": {"found": "stateful_set"},
        "claims_of": {"found": "stateful_set"},
        "has_identity": {"found": "stateful_set"},
        "ordinals_of": {"found": "stateful_set"},
        "size_of": {"found": "stateful_set"},
        "volumes_of": {"found": "stateful_set"},
    },
    "k8sedu.kube.images.shell.running": {"Frame": {"private": "skippable"}},
    "k8sedu.kube.kubectl.call": {
        "Call": {"home": "default_namespace"},
        "PendingCommand": {"too_late": "timeout_message"},
    },
    "k8sedu.kube.kubectl.command": {"Unfinished": {"rest": "pending"}},
    "k8sedu.kube.kubectl.deleting": {"wait_until_gone": {"rest": "pending"}},
    "k8sedu.kube.kubectl.draining": {"Draining": {"asked": "evictions"}},
    "k8sedu.kube.kubectl.verbs": {"Verb": {"patience": "default_timeout"}},
    "k8sedu.kube.kubelet.probing": {
        "Prober.may_ask": {"found": "container_status"},
        "Prober.meet": {"found": "container_status"},
    },
    "k8sedu.kube.practice.tasks.waiting_for_a_name": {"waits_for": {"real": "dependency"}},
    "k8sedu.kube.proxy.conntrack": {"Conntrack.clean": {"told": "lines"}},
    "k8sedu.kube.proxy.iptables.conditions": {"State": {"doubts": "unknown"}},
    "k8sedu.kube.proxy.iptables.dumped_node": {
        "settings_of": {"told": "facts"},
        "site_of": {"told": "facts"},
    },
    "k8sedu.kube.proxy.iptables.walk": {
        "IptablesPath": {"doubts": "unknown"},
        "follow": {"doubts": "unknown"},
    },
    "k8sedu.kube.proxy.ipvs.director": {
        "Connections.bind": {"found": "connection"},
        "Connections.server_of": {"found": "connection"},
    },
    "k8sedu.kube.proxy.ipvs.graceful": {
        "TerminatingServers.follow": {"told": "operations"},
        "TerminatingServers.cut": {"told": "operations"},
        "TerminatingServers.check": {"told": "operations"},
    },
    "k8sedu.kube.proxy.lab.chapters": {"Chapter": {"bench": "state"}},
    "k8sedu.kube.proxy.sim": {"simulate": {"plan": "script"}},
    "k8sedu.kube.proxy.sim.cluster": {"ServiceCluster.create": {"found": "api_object"}},
    "k8sedu.kube.proxy.sim.manifests": {"read_manifests": {"given": "sources"}},
    "k8sedu.kube.proxy.sim.recording": {
        "Recording.opened": {"line": "connection_number"},
        "Recording.broken": {"line": "connection_number"},
    },
    "k8sedu.kube.proxy.sim.script_runner": {
        "ScriptRunner.do": {"happening": "event"},
        "ScriptRunner.plan": {"happenings": "events"},
    },
    "k8sedu.kube.proxy.views.modes": {"modes_scene": {"at": "hops_done"}},
    "k8sedu.kube.proxy.views.packet.scene": {"walk_scene": {"drawn": "context"}},
    "k8sedu.kube.proxy.views.runs.routing": {"cut_moments": {"shown": "timeline"}},
    "k8sedu.kube.rest.api": {"RestApi.with_body": {"asked": "api_request"}},
    "k8sedu.kube.rest.attached_runs": {"run_warnings": {"asked": "request"}},
    "k8sedu.kube.rest.default_class": {"class_warnings": {"asked": "request"}},
    "k8sedu.kube.rest.discovery": {"storage_hash": {"found": "resource"}},
    "k8sedu.kube.rest.left_out": {"result_warnings": {"asked": "request"}},
    "k8sedu.kube.rest.openapi": {"schema": {"place": "ref_prefix"}},
    "k8sedu.kube.rest.routes": {"Place": {"door": "subresource"}},
    "k8sedu.kube.rest.signers": {"check_request": {"wanted": "request"}},
    "k8sedu.kube.scheduler.dry_run.creation": {"is_stored": {"found": "api_object"}},
    "k8sedu.kube.scheduler.dry_run.expansion": {
        "pods_of": {"found": "workload"},
        "ordinal_names": {"found": "stateful_set"},
    },
    "k8sedu.kube.scheduler.dry_run.idle": {
        "why_idle": {"found": "api_object", "there": "existing"}
    },
    "k8sedu.kube.scheduler.explain.annotations": {"annotations_of": {"found": "results"}},
    "k8sedu.kube.scheduler.explain.text": {"text_of": {"found": "results"}},
    "k8sedu.kube.scheduler.lab.chapters": {
        "Chapter": {"bench": "state"},
        "Chapter.of": {"bench": "state"},
    },
    "k8sedu.kube.scheduler.lab.form_controls": {
        "SpecDropdown.chosen": {"bench": "state"},
        "SpecDropdown.control": {"bench": "state"},
        "SpecDropdown.put": {"bench": "state"},
    },
    "k8sedu.kube.scheduler.plugins.inter_pod_affinity": {
        "pods_by_domain": {"question": "query"},
        "in_domains": {"found": "domains"},
        "holders_by_domain": {"held": "existing"},
    },
    "k8sedu.kube.scheduler.plugins.node_resources_fit": {"check_weights": {"most": "max_weight"}},
    "k8sedu.kube.scheduler.sim.inputs": {"document_of": {"found": "api_object"}},
    "k8sedu.kube.scheduler.state.neighbors": {
        "Neighbors.count": {"question": "query"},
        "PodQuery.matches": {"kin": "group"},
        "ExistingTerm": {"sort": "kind"},
        "Neighbors.holders": {"held": "existing"},
    },
    "k8sedu.kube.scheduler.views.evicting_board": {
        "PreemptionBoards": {"found": "preemption"},
        "PreemptionBoards.board": {"stand": "progress"},
    },
    "k8sedu.kube.scheduler.views.plugin_colors": {"brief": {"reasons": "messages"}},
    "k8sedu.kube.sim.autoscaling": {
        "Delays": {"look_s": "sync_period_s", "metrics_s": "metric_resolution_s"},
        "autoscaler": {"least": "min_replicas", "most": "max_replicas"},
    },
    "k8sedu.kube.sim.curl": {"Curl.fetch": {"given": "stdin"}},
    "k8sedu.kube.sim.load": {"Queue.after": {"crew": "backends"}},
    "k8sedu.kube.sim.serving.served": {"ServedCluster": {"keeper": "store"}},
    "k8sedu.kube.views.cluster.work": {"is_everywhere": {"found": "daemon_set"}},
    "k8sedu.protocol.random_search": {"_Archive.visit_rare": {"dice": "random"}},
    "k8sedu.protocol.sim.recording": {
        "Recording.happen": {"heard": "on_step"},
        "Recording.restart": {"heard": "on_step"},
        "Recording.take": {"heard": "on_step"},
    },
    "k8sedu.publishing.website.build": {"build": {"told": "on_progress"}},
    "k8sedu.raft.sim.clients": {"Client": {"habits": "settings"}},
    "k8sedu.raft.sim.initial_state": {"assign_roles": {"given": "initial_states"}},
    "k8sedu.raft.views.election.events": {"between": {"found": "all_events"}},
    "k8sedu.raft.views.election.logs": {"draw_log_row": {"shown": "visible_columns"}},
    "k8sedu.raft.views.election.scene": {"framed": {"step": "self"}},
    "k8sedu.raft.views.election.windows": {"WindowCutter.windows": {"shown": "events"}},
    "k8sedu.raft.whole.reasons": {"reason_for": {"found": "counterexample"}},
    "k8sedu.sim.grammar": {"Form": {"shown": "placeholder"}},
    "k8sedu.sim.kinds": {
        "Kinds": {"beyond": "fallback"},
        "Kinds.name_in": {"said": "text"},
        "Kinds.read": {"said": "text"},
    },
    "k8sedu.slides.build": {
        "build": {"told": "on_progress"},
        "build_series": {"told": "on_progress"},
    },
    "k8sedu.slides.lessons.running": {"run_for_deck": {"told": "on_progress"}},
    "k8sedu.slides.powerpoint": {"_Film.items": {"place": "position"}},
    "k8sedu.stage.animation.side_by_side": {"_Grid.draw_frame": {"place": "index"}},
    "k8sedu.stage.export.drawingml": {"slide_number": {"own": "placeholder"}},
    "k8sedu.stage.export.gif": {"_Palette.image": {"colours": "colors"}},
    "k8sedu.stage.plots.ordinary_axes": {"choose_theme": {"given": "requested"}},
    "k8sedu.stage.plots.time_chart": {"choose_lanes": {"known": "lanes"}},
    "k8sedu.stage.scenes.parts": {"split_names": {"given": "names"}},
    "k8sedu.stage.walkthroughs.sentences": {"read_sentences": {"given": "sentences"}},
    "k8sedu.web.pages.execution": {"execute": {"told": "on_progress"}},
    "k8sedu.workload.packing.columns": {"Kinds": {"gpu_wishes": "gpu_requests"}},
    "k8sedu.workload.readers.rows": {"RowCollector.sift": {"make": "convert"}},
    "k8sedu.workload.views.lecture": {"schedule_lecture": {"shown": "steps"}},
}
"""Module → function, method or class → older keyword → today's."""

MEMBERS = {
    "k8sedu.borg.cluster_state.cell": {"Cell": {"room": "free_capacity"}},
    "k8sedu.borg.master.reachability": {"Reachability": {"begin_anew": "reset()"}},
    "k8sedu.borg.scheduling.equivalence_classes": {
        "EquivalenceClass": {"asked": "requests", "other": "other_kind"}
    },
    "k8sedu.borg.scheduling.examine": {"Examiner": {"everything": "all_machines"}},
    "k8sedu.borg.scheduling.score_cache": {
        "Sample": {
            "answers": "searches",
            "crowds": "spread_penalties",
            "feasible": "feasible_count",
        },
        "Table": {"seen": "versions"},
    },
    "k8sedu.borg.sim.world": {"World": {"desk": "scheduler_process"}},
    "k8sedu.etcd.etcdserver.replica": {
        "Replica": {"ask_again": "retry_requests()", "take_back": "take_dropped_proposals()"}
    },
    "k8sedu.etcd.sim.clients": {
        "Client": {
            "habit": "behavior",
            "keeping": "keeper.leases",
            "leases": "keeper.ttls",
            "renewals": "keeper.renewals",
            "unanswered": "keeper.unanswered",
        }
    },
    "k8sedu.etcd.sim.member": {"Member": {"snapshot": "compact()"}},
    "k8sedu.etcd.sim.watching": {"Environment": {"tell": "record_member()"}},
    "k8sedu.etcd.sim.world": {"Cluster": {"tell": "record_member()"}},
    "k8sedu.etcd.store.btree": {"BTree": {"least": "min_keys", "most": "max_keys"}},
    "k8sedu.etcd.store.watchers": {
        "Watcher": {"kept": "unsent_response", "tells_progress": "needs_progress"}
    },
    "k8sedu.kube.controllers.autoscaling.controller": {
        "Options": {"patience": "cpu_initialization"}
    },
    "k8sedu.kube.controllers.autoscaling.decision": {"Decision": {"advice": "recommendation"}},
    "k8sedu.kube.controllers.autoscaling.replicas": {
        "Workload": {"patience": "cpu_initialization"}
    },
    "k8sedu.kube.controllers.nodes.node_lifecycle": {
        "NodeLifecycleController": {"patience": "config"}
    },
    "k8sedu.kube.controllers.nodes.zone_disruption": {"Zones": {"pace": "rates"}},
    "k8sedu.kube.controllers.runtime.loop": {"Loop": {"hear": "run_informers()"}},
    "k8sedu.kube.controllers.runtime.pod_control": {"PodControl": {"tell": "record_event()"}},
    "k8sedu.kube.controllers.services.selected_pods": {
        "SelectedPods": {"tell": "call_on_change()"}
    },
    "k8sedu.kube.images.shell.running": {
        "Frame": {"private": "skippable"},
        "Script": {
            "behind_ms": "clock.background_ms",
            "busy_rounds": "clock.busy_rounds",
            "follows": "output.follows",
            "frames": "stack.frames",
            "is_main": "unknown.is_main",
            "is_program": "unknown.is_program",
            "is_unsure": "unknown.is_unsure",
            "is_waiting": "signals.is_waiting",
            "remarks": "unknown.remarks",
            "said": "output.written",
            "traps": "signals.traps",
            "works_ms": "unknown.works_ms",
        },
    },
    "k8sedu.kube.kubectl.call": {
        "Call": {"home": "default_namespace"},
        "PendingCommand": {"too_late": "timeout_message"},
    },
    "k8sedu.kube.kubectl.command": {"Unfinished": {"rest": "pending"}},
    "k8sedu.kube.kubectl.draining": {"Draining": {"asked": "evictions"}},
    "k8sedu.kube.kubectl.verbs": {"Verb": {"patience": "default_timeout"}},
    "k8sedu.kube.kubelet.pod_workers": {
        "PodWorkers": {
            "allocatable": "allocation.allocatable",
            "images": "disk.images.present",
            "manager": "eviction.manager",
            "runtimes": "eviction.runtimes",
            "usage": "eviction.usage()",
        }
    },
    "k8sedu.kube.kubelet.sim.node_run": {
        "NodeRun": {
            "control": "state.control",
            "create": "actions.create()",
            "delete": "actions.delete()",
            "disconnect": "actions.disconnect()",
            "execute": "actions.execute()",
            "fail": "actions.fail()",
            "fill": "actions.fill()",
            "kill": "actions.kill()",
            "mend": "actions.mend()",
            "now_ms": "state.now_ms",
            "pictures": "state.pictures",
            "pods": "state.pods",
            "reconnect": "actions.reconnect()",
            "recorder": "recording.recorder",
            "requests": "load.requests",
            "scenario": "state.workers.scenario",
            "send": "actions.send()",
            "workers": "state.workers",
        }
    },
    "k8sedu.kube.kubelet.sim.requests": {"Requests": {"told": "reported"}},
    "k8sedu.kube.kubelet.worker": {
        "PodWorker": {
            "alarm": "updates.alarm",
            "backoff": "syncer.containers.backoff",
            "compare_ms": "syncer.statuses.reconcile_ms",
            "failures": "syncer.generator.failures",
            "grace_s": "sync.grace_s",
            "health": "syncer.probers",
            "host_ip": "syncer.generator.host_ip",
            "images": "syncer.containers.images",
            "is_gone": "sync.is_gone",
            "lister": "pleg",
            "random": "syncer.containers.random",
            "resizing": "syncer.generator.resizing",
            "round": "updates.active",
            "verdict": "syncer.generator.eviction",
        }
    },
    "k8sedu.kube.proxy.iptables.conditions": {"State": {"doubts": "unknown", "is_so": "assume()"}},
    "k8sedu.kube.proxy.iptables.rules": {"Rule": {"objection": "first_mismatch()"}},
    "k8sedu.kube.proxy.iptables.tables": {"ServiceTables": {"left": "unused_chains"}},
    "k8sedu.kube.proxy.lab.chapters": {"Chapter": {"bench": "state"}},
    "k8sedu.kube.rest.messages": {"Request": {"says": "has_flag()"}},
    "k8sedu.kube.rest.routes": {"Place": {"door": "subresource"}},
    "k8sedu.kube.scheduler.lab.chapters": {"Chapter": {"bench": "state"}},
    "k8sedu.kube.scheduler.plugins.spread_constraints": {"Constraint": {"question": "query()"}},
    "k8sedu.kube.scheduler.preemption.evaluator": {
        "Preemption": {"was_looked_for": "was_eligible"}
    },
    "k8sedu.kube.scheduler.preemption.victims": {"PotentialVictims": {"in_turn": "reprieve_order"}},
    "k8sedu.kube.scheduler.queue.backoff": {
        "Backoff": {"aligned": "window_start_ms()", "flushed_ms": "flush_time_ms()"}
    },
    "k8sedu.kube.scheduler.queue.queued_pod": {"QueuedPod": {"has_failed": "had_error"}},
    "k8sedu.kube.scheduler.sim.task_pods": {
        "TaskPods": {"cast": "next_pod()", "plays": "current_task()"}
    },
    "k8sedu.kube.scheduler.state.journal": {"Journal": {"news": "read_changes()"}},
    "k8sedu.kube.scheduler.state.neighbors": {
        "Neighbors": {"terms_that_mean": "terms_matching()"},
        "ExistingTerm": {"sort": "kind"},
    },
    "k8sedu.kube.scheduler.state.occupancy": {
        "Occupancy": {"store": "add_images()", "unstore": "remove_images()"}
    },
    "k8sedu.kube.scheduler.state.pods": {"PodInfo": {"kin": "group"}},
    "k8sedu.kube.sim.autoscaling": {
        "Delays": {"look_s": "sync_period_s", "metrics_s": "metric_resolution_s"}
    },
    "k8sedu.kube.sim.component": {"Component": {"hear": "sync_caches()"}},
    "k8sedu.kube.sim.controller_manager": {"ControllerManager": {"hear": "sync_caches()"}},
    "k8sedu.kube.sim.disks": {"Disks": {"hear": "sync_caches()"}},
    "k8sedu.kube.sim.kubelets": {"Kubelets": {"hear": "sync_caches()"}},
    "k8sedu.kube.sim.metrics_server": {"Metrics": {"hear": "sync_caches()"}},
    "k8sedu.kube.sim.proxies": {"Proxies": {"hear": "sync_caches()"}},
    "k8sedu.kube.sim.scheduler": {"Scheduler": {"hear": "sync_caches()"}},
    "k8sedu.kube.sim.serving.served": {"ServedCluster": {"keeper": "store"}},
    "k8sedu.raft.algorithm.progress": {"Progress": {"sent": "record_sent()"}},
    "k8sedu.raft.algorithm.state": {
        "State": {"hear_leader": "on_leader_message()", "patience_ticks": "timeout_min_ticks"}
    },
    "k8sedu.raft.drivers.client": {"ClientSessions": {"nobody_asks": "record_command()"}},
    "k8sedu.raft.sim.clients": {"Client": {"habits": "settings", "search": "target_rng"}},
    "k8sedu.raft.sim.replicas": {
        "Member": {"born_us": "started_us"},
        "Replicas": {"luck": "network_rng"},
    },
    "k8sedu.raft.sim.server": {
        "Server": {
            "picture": "frame_fields",
            "picture_key": "frame_key",
            "snapshot": "compact()",
            "together": "write_batch",
        }
    },
    "k8sedu.sim.grammar": {"Form": {"shown": "placeholder"}, "Part": {"nothing": "default"}},
    "k8sedu.sim.kinds": {"Kinds": {"beyond": "fallback", "shown": "by_step()"}},
    "k8sedu.sim.network": {"Wire": {"become": "configure()"}},
    "k8sedu.workload.packing.columns": {"Kinds": {"gpu_wishes": "gpu_requests"}},
}
"""Module → class → older member → today's, as a path from the instance. Methods end with `()`."""

REWRITTEN = {
    "k8sedu.kube.api.go_form": {"as_written": "k8sedu.kube.older_code.as_written"},
    "k8sedu.kube.apiserver.bodies": {"taken": "k8sedu.kube.older_code.taken"},
    "k8sedu.kube.controllers.deployments.replica_status": {
        "replica_status": "k8sedu.kube.older_code.replica_status"
    },
    "k8sedu.kube.kubectl.discovering": {"served": "k8sedu.kube.apiserver.resources.built_in"},
    "k8sedu.raft.scenario_settings": {
        "read_settings": "k8sedu.etcd.older_code.read_settings",
        "write_settings": "k8sedu.etcd.older_code.write_settings",
    },
}
"""Module → function whose arguments have changed → the function that takes the older ones."""
