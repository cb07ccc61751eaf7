"""Docker on one host: the problem that led to all the other systems.

Read in this order:

1. `ports`: what `-p 8080:80` means, and when two published ports conflict
2. `host`: a bridge, containers with IP addresses, and the table that maps host ports to container
   ports
3. `firewall`: the same table as Docker's firewall rules, in the format of `iptables-save`
4. `walk`: the path of a packet, hop by hop: from outside, between containers, and to the outside
5. `commands`: typed commands as values
6. `sim`: the host in simulated time, with crashes of containers and of the host itself
7. `views`, `lab`: the host as a picture, and an interactive host

    from k8sedu import docker
    run = "docker run -d -p 8080:8080 --name tomcat tomcat"
    trace = docker.simulate([run, "outside curl 192.168.0.10:8080"])
    trace.play()
"""

from typing import TYPE_CHECKING

from k8sedu.loading.lazy import attach

if TYPE_CHECKING:
    from k8sedu.docker import commands as commands
    from k8sedu.docker import firewall as firewall
    from k8sedu.docker import views as views
    from k8sedu.docker.host import Container as Container
    from k8sedu.docker.host import Host as Host
    from k8sedu.docker.lab import lab as lab
    from k8sedu.docker.ports import Published as Published
    from k8sedu.docker.sim import run_scenario as run_scenario
    from k8sedu.docker.sim import scenario_of as scenario_of
    from k8sedu.docker.sim import simulate as simulate
    from k8sedu.docker.walk import Packet as Packet
    from k8sedu.docker.walk import answer as answer
    from k8sedu.docker.walk import walk as walk

attach(__name__)
