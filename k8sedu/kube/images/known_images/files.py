"""The files that an image contains: the users of the system in `/etc/passwd`, and the page and
configuration of a few servers.

A container sees these files until it changes or removes them. After a restart it sees the original
files again.

Source: `docker run IMAGE cat …` for busybox 1.36, alpine 3, nginx 1.27 and httpd 2.4.
Left out: all other files, and programs, which `images.installed` lists.
"""

from collections.abc import Mapping
from functools import lru_cache

from k8sedu.kube.api.objects.pod import Container
from k8sedu.kube.images.known_images.entrypoints import command_line
from k8sedu.kube.kubelet.registry import is_rebuilt, short_name, software

USERS = """\
root:x:0:0:root:/root:/bin/sh
daemon:x:1:1:daemon:/usr/sbin:/bin/false
bin:x:2:2:bin:/bin:/bin/false
sys:x:3:3:sys:/dev:/bin/false
sync:x:4:100:sync:/bin:/bin/sync
mail:x:8:8:mail:/var/spool/mail:/bin/false
www-data:x:33:33:www-data:/var/www:/bin/false
operator:x:37:37:Operator:/var:/bin/false
nobody:x:65534:65534:nobody:/home:/bin/false
"""
GROUPS = """\
root:x:0:
daemon:x:1:
bin:x:2:
sys:x:3:
mail:x:8:
www-data:x:33:
operator:x:37:
nobody:x:65534:
"""
SYSTEMS = {
    "alpine": ("Alpine Linux", "alpine", "3.22"),
    "busybox": ("BusyBox", "busybox", "1.36"),
    "ubuntu": ("Ubuntu", "ubuntu", "24.04"),
}
"""Image → name, ID and version in `/etc/os-release`. Other images are based on Debian."""
DEBIAN = ("Debian GNU/Linux", "debian", "12")
HOST_FILES = {"/etc/hosts": "127.0.0.1\tlocalhost\n"}
"""The files that exist on every node."""
PAGE = "/usr/share/nginx/html/index.html"
NGINX_LOGS = "/var/log/nginx"
NGINX_PAGE = """\
<!DOCTYPE html>
<html>
<head>
<title>Welcome to nginx!</title>
<style>
html { color-scheme: light dark; }
body { width: 35em; margin: 0 auto;
font-family: Tahoma, Verdana, Arial, sans-serif; }
</style>
</head>
<body>
<h1>Welcome to nginx!</h1>
<p>If you see this page, the nginx web server is successfully installed and
working. Further configuration is required.</p>

<p>For online documentation and support please refer to
<a href="http://nginx.org/">nginx.org</a>.<br/>
Commercial support is available at
<a href="http://nginx.com/">nginx.com</a>.</p>

<p><em>Thank you for using nginx.</em></p>
</body>
</html>
"""
NGINX_SITE = """\
server {
    listen       80;
    listen  [::]:80;
    server_name  localhost;

    location / {
        root   /usr/share/nginx/html;
        index  index.html index.htm;
    }

    error_page   500 502 503 504  /50x.html;
    location = /50x.html {
        root   /usr/share/nginx/html;
    }
}
"""
NGINX_CONF = """\
user  nginx;
worker_processes  auto;

error_log  /var/log/nginx/error.log notice;
pid        /run/nginx.pid;

events {
    worker_connections  1024;
}

http {
    include       /etc/nginx/mime.types;
    default_type  application/octet-stream;
    sendfile        on;
    keepalive_timeout  65;
    include /etc/nginx/conf.d/*.conf;
}
"""
NGINX_TYPES = """\
# Abridged in this simulation.
types {
    text/html  html htm shtml;
}
"""
SERVERS: Mapping[str, Mapping[str, str]] = {
    "nginx": {
        PAGE: NGINX_PAGE,
        "/etc/nginx/mime.types": NGINX_TYPES,
        "/etc/nginx/nginx.conf": NGINX_CONF,
        "/etc/nginx/conf.d/default.conf": NGINX_SITE,
    },
    "httpd": {
        "/usr/local/apache2/htdocs/index.html": "<html><body><h1>It works!</h1></body></html>\n"
    },
    "redis": {"/data/": ""},
}
"""Image → path → content of its own files. A path that ends with `/` is an empty folder."""


def host_files(path: str) -> Mapping[str, str]:
    r"""Return the files of a node in a folder, or the file itself, for a `hostPath` volume.

    >>> host_files("/etc/hosts"), host_files("/etc/"), host_files("/data")
    ({'': '127.0.0.1\tlocalhost\n'}, {'/hosts': '127.0.0.1\tlocalhost\n'}, {})
    """
    folder = path.rstrip("/")
    return {
        name[len(folder) :]: text
        for name, text in HOST_FILES.items()
        if f"{name}/".startswith(f"{folder}/")
    }


def log_files(container: Container) -> tuple[str, ...]:
    """Return the access log and the error log of a server that writes them to files. In the image
    of nginx they are links to the container's output, unless a volume hides these links.
    """
    folders = {mount.mount_path.rstrip("/") for mount in container.volume_mounts}
    is_nginx = software(container.image) == "nginx" and not is_rebuilt(container.image)
    argv = command_line(container)
    if not is_nginx or NGINX_LOGS not in folders or not any("nginx" in word for word in argv):
        return ()
    return f"{NGINX_LOGS}/access.log", f"{NGINX_LOGS}/error.log"


def image_files(container: Container) -> Mapping[str, str]:
    """Return the files of a container's image.

    >>> image_files(Container(image="busybox:1.36"))["/etc/passwd"].splitlines()[0]
    'root:x:0:0:root:/root:/bin/sh'
    >>> PAGE in image_files(Container(image="nginx")), PAGE in image_files(Container(image="redis"))
    (True, False)
    """
    files = _files_of(software(container.image))
    if short_name(container.image) == "nginx-unprivileged":
        return {**files, "/etc/nginx/conf.d/default.conf": NGINX_SITE.replace("80;", "8080;")}
    return files


@lru_cache(maxsize=1_000)
def _files_of(image: str) -> Mapping[str, str]:
    name, system, version = SYSTEMS.get(image, DEBIAN)
    release = (
        f'NAME="{name}"\nID={system}\nVERSION_ID="{version}"\nPRETTY_NAME="{name} {version}"\n'
    )
    server_files = SERVERS.get(image, {})
    users = f"{USERS}nginx:x:101:101:nginx:/nonexistent:/bin/false\n" if image == "nginx" else USERS
    groups = f"{GROUPS}nginx:x:101:\n" if image == "nginx" else GROUPS
    if system in {"debian", "ubuntu"}:
        groups = groups.replace("nobody", "nogroup")
    return {"/etc/passwd": users, "/etc/group": groups, "/etc/os-release": release, **server_files}
