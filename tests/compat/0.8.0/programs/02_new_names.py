"""Names, arguments and views that 0.8.0 has added."""

from k8sedu import Say, borg, etcd, kube, raft, scheduler, service, use_defaults
from k8sedu.workload import Job, Machine, Resources, Workload

for version in ("0.7.0", "0.8.0"):
    with use_defaults(version):
        print(version, etcd.simulate(duration="10ms").parameters.release, raft.Config.etcd().etcd_rules)
print(raft.Config.etcd(release="3.4.23").pre_vote)

run = raft.simulate("at 0 timeout n1; at 100ms crash leader; at 150ms crash n1", size=3, duration="200ms")
print(run.to_dataframe("script")[["kind", "outcome"]].values.tolist())
explanation = run.explain("n1", at="120ms")
print(explanation.time_us, bool(explanation.causes))
print(list(run.walkthrough([Say("n1 wins.", at="become_leader")], view="messages").captions().values()))

lab = etcd.member_lab("at 0 timeout n1", duration="300ms")
lab.type("c1: put a 1")
names = {}
exec(lab.program, names)
print(lab.trace[-1].frame.nodes.n1.revision, names["run"].digest() == lab.trace.digest())

job = Job("web", "ann", Resources.of(cpu="2"), usage=Resources.of(cpu="500m"))
run = borg.simulate(Workload.of([Machine("m1", Resources.of(cpu="4"))], [job]), "at 1s usage web 100%", duration="2s")
print(run.script[0].outcome, bool(run.plot("usage")))

run = scheduler.simulate("at 0 create web cpu=1", objects=[scheduler.builders.node("n1")], duration="1s")
print(run.to_dataframe("placements")["machine"].tolist())

OWN_SERVICE = """\
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {selector: {app: shop}, ports: [{port: 80}], sessionAffinity: ClientIP}
"""
run = service.simulate("", objects=OWN_SERVICE, service_name="shop", release="1.35", nodes=1, keep_open=0, duration="1s")
print(run.to_dataframe("requests")["pod"].nunique(), bool(run.play("packet").captions()))

run = kube.simulate("at 0 create deployment web --image=web:1", nodes=1, duration="3s")
print(run.to_dataframe("placements")["machine"].tolist(), bool(run.play("cluster").captions()))
