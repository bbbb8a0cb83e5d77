"""A Postfix that runs on the private copy inside the sandbox, with an empty queue and without a way to deliver."""

import contextlib
import glob
import os
import pwd
import re
import select
import shutil
import signal
import socket
import stat
import subprocess
import threading
import time
from typing import Callable, Dict, Iterator, List, Optional

from pulumi_pacemaker.postfix.aliases import built_at_start
from pulumi_pacemaker.postfix.configuration import (
    Configuration,
    Service,
    has_ipv4,
    label,
    port_number,
    postconf,
    socket_path,
)
from pulumi_pacemaker.postfix.digests import BUILT
from pulumi_pacemaker.postfix.session import REPLY_SECONDS, Address
from pulumi_pacemaker.trial.sandbox import copy_file, copy_permissions, copy_with_parents, replace_paths

# The daemons that take mail in. Nothing that delivers mail or runs a command is among them.
PROGRAMS = "anvil cleanup dnsblog pickup postscreen proxymap qmgr smtpd tlsmgr tlsproxy trivial-rewrite verify".split()
QUEUES = "active bounce corrupt defer deferred flush hold incoming maildrop private public saved trace".split()
JAIL_FILES = "host.conf hosts localtime nsswitch.conf resolv.conf services".split()
FIRST_PORT = 20000
POLL_SECONDS = 0.002
# The parameters that name tables to which Postfix writes.
CACHES = r"address_verify_map|.*_cache_(map|database)|proxy_write_maps"

OVERRIDES = {
    # The node's addresses are not in the sandbox, and names cannot be resolved there.
    "inet_interfaces": "loopback-only",
    "proxy_interfaces": "",
    "smtpd_peername_lookup": "no",
    # The log goes to our socket, and the disabled services are left out of master.cf.
    "maillog_file": "",
    "master_service_disable": "",
    # These only make a client wait.
    "address_verify_poll_count": "1",
    "postscreen_greet_wait": "1s",
    "smtpd_policy_service_try_limit": "1",
}


def is_fatal(line: str) -> bool:
    return re.search(r"^\S+ (fatal|panic): ", line) is not None


def without_time(record: str) -> str:
    return re.sub(r"^<\d+>\w{3} [ \d]\d [\d:]{8} ", "", record).strip()


class ThrowawayPostfix:
    def __init__(self, configuration: Configuration, folder: str, scratch: str) -> None:
        self.settings = configuration.settings
        self.services = [service for service in configuration.services if service.program in PROGRAMS]
        # Without those that `add_service` adds.
        self.own_services = list(self.services)
        self.folder = folder
        self.scratch = scratch
        self.loopback = "127.0.0.1" if has_ipv4(self.settings) else "::1"
        # By the label of a service: further "-o" options, which take effect at the next start.
        self.options: Dict[str, Dict[str, str]] = {label(service): {} for service in self.services}
        self.log: List[str] = []
        self.log_socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.master: Optional["subprocess.Popen[bytes]"] = None

    def add_service(self, service: Service, options: Dict[str, str]) -> None:
        self.services.append(service)
        self.options[label(service)] = options

    def install(self, root: str, paths: List[str]) -> None:
        """Puts the copy at the real paths, and our own queue, data directory and syslog socket at the node's."""
        scratch = self.scratch
        for name in ("main.cf", "master.cf"):
            shutil.copy(f"{root}{self.folder}/{name}", scratch)
        overrides = dict(OVERRIDES)
        own = {"/dev/log": scratch + "/log", self.settings["queue_directory"]: scratch + "/queue"}
        if os.path.isdir(self.settings["data_directory"]):
            own[self.settings["data_directory"]] = scratch + "/data"
        else:
            overrides["data_directory"] = scratch + "/data"
        postconf(scratch, "-e", *(f"{name}={value}" for name, value in overrides.items()))
        # Postfix waits until a main.cf that was just written is a second old.
        os.utime(scratch + "/main.cf", (0, 0))
        self.make_directories()
        self.copy_named_files(self.settings["queue_directory"], scratch + "/queue")
        self.copy_named_files(self.settings["data_directory"], scratch + "/data")
        self.log_socket.bind(scratch + "/log")
        os.chmod(scratch + "/log", 0o666)
        copies = {path: root + path for path in paths if os.path.isfile(root + path)}
        copies.update({f"{self.folder}/{name}": f"{scratch}/{name}" for name in ("main.cf", "master.cf")})
        copies = {**self.build_aliases(root), **copies}
        replace_paths(own, scratch)
        for path in copies:
            # A declared file may be below the queue or the data directory, which are empty now.
            os.makedirs(os.path.dirname(path), exist_ok=True)
        replace_paths(copies, scratch)

    def build_aliases(self, root: str) -> Dict[str, str]:
        """Builds the tables that the node's start of Postfix would build. Returns each copy by its real path."""
        copies = {}
        for index, (path, kind) in enumerate(built_at_start(self.folder, self.settings["alias_database"])):
            source = f"{self.scratch}/aliases{index}"
            found = copy_file(root + path if os.path.isfile(root + path) else path, source)
            os.chmod(source, stat.S_IMODE(found.st_mode) & 0o666)
            argv = ["/usr/sbin/postalias", "-c", self.scratch, f"{kind}:{source}"]
            # If this fails, the trial reports the missing table.
            if subprocess.call(argv, stderr=subprocess.DEVNULL) == 0:
                copies[path + BUILT[kind]] = source + BUILT[kind]
        return copies

    def make_directories(self) -> None:
        queue = self.scratch + "/queue"
        for name in ("pid", "etc"):
            os.makedirs(f"{queue}/{name}")
        copy_permissions(self.settings["queue_directory"], queue)
        owner = pwd.getpwnam(self.settings["mail_owner"])
        for path in [self.scratch + "/data"] + [f"{queue}/{name}" for name in QUEUES]:
            os.mkdir(path, 0o700)
            os.chown(path, owner.pw_uid, owner.pw_gid)
        for name in JAIL_FILES:
            with contextlib.suppress(FileNotFoundError):
                shutil.copyfile("/etc/" + name, f"{queue}/etc/{name}")

    def copy_named_files(self, directory: str, substitute: str) -> None:
        """Copies the tables and other files that the configuration reads from a directory that we cover."""
        directory = os.path.normpath(directory)
        pattern = re.compile(re.escape(directory) + r"/[^\s,{}]+")
        settings = {setting for service in self.services for setting in service.settings.items()}
        named = [(name, os.path.normpath(path)) for name, value in settings for path in pattern.findall(value)]
        caches = {path for name, path in named if re.fullmatch(CACHES, name)}
        for path in {path for _, path in named if path.startswith(directory + "/")} - caches:
            # The file of an indexed table has an extension.
            for file in filter(os.path.isfile, [path, *glob.glob(glob.escape(path) + ".*")]):
                copy_with_parents(file, substitute + file[len(directory) :])

    @contextlib.contextmanager
    def resolving(self, hosts: List[str]) -> Iterator[None]:
        """Within the block, the hosts have the loopback address. Up to Postfix 3.5.9, a failed lookup is fatal."""
        jailed = self.scratch + "/queue/etc/hosts"
        with open(jailed, "ab", buffering=0) as file:
            size = file.tell()
            file.write(os.fsencode("".join(f"\n{self.loopback} {host}\n" for host in hosts)))
            replace_paths({"/etc/hosts": jailed}, self.scratch)
            yield
            file.truncate(size)

    def address_of(self, service: Service) -> Address:
        if service.type == "inet":
            return (self.loopback, FIRST_PORT + self.services.index(service))
        return os.path.join(self.settings["queue_directory"], socket_path(service))

    def master_line(self, service: Service) -> str:
        name = service.name
        if service.type == "inet":
            port = name.rpartition(":")[2]
            # A port that has no number stays, so that the master reports it.
            is_valid = (port_number(port) or 65536) < 65536
            name = f"[{self.loopback}]:{self.address_of(service)[1] if is_valid else port}"
        options = {key: value for key, value in OVERRIDES.items() if key in service.arguments}
        options.update(self.options[label(service)])
        added = [f"-o {{{key}={value}}}" for key, value in options.items()]
        return " ".join([name, service.type, *service.columns, service.program, service.arguments, *added])

    def replace_table(self, table: str) -> None:
        """From the next start on, every service has a table without useful entries in the place of this one."""
        pattern = re.compile(r"(?:proxy:)?" + re.escape(table) + r"(?![^\s,}])")
        for service in self.services:
            options = self.options[label(service)]
            for name, value in {**service.settings, **options}.items():
                if pattern.search(value):
                    options[name] = pattern.sub("inline:{unused=unused}", value)

    def start(self) -> bool:
        """Starts the master with an empty log, ending the one before. Returns whether it runs."""
        self.stop()
        with open(self.scratch + "/master.cf", "w", encoding="utf-8", errors="surrogateescape") as file:
            file.writelines(self.master_line(service) + "\n" for service in self.services)
        self.log = []
        master = self.master = subprocess.Popen(
            [self.settings["daemon_directory"] + "/master", "-c", self.folder], start_new_session=True
        )

        def has_started() -> bool:
            return any("daemon started" in line for line in self.log)

        self.wait_until(lambda: has_started() or master.poll() is not None, REPLY_SECONDS)
        return has_started()

    def stop(self) -> None:
        if self.master is None:
            return
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.master.pid, signal.SIGKILL)
        self.master.wait()
        # As process 1, we inherit the master's children. They hold its sockets until they have ended.
        with contextlib.suppress(ChildProcessError):
            while True:
                os.waitpid(-self.master.pid, 0)
        self.master = None
        self.read_log(0)

    def run_client(self, client: Callable[[], None]) -> bool:
        """Runs a client until it ends or a daemon dies, which leaves the client waiting. Returns whether it ended."""
        thread = threading.Thread(target=client, daemon=True)
        thread.start()
        self.wait_until(lambda: not thread.is_alive(), float("inf"))
        return not thread.is_alive()

    def wait_until(self, is_done: Callable[[], bool], seconds: float) -> None:
        end = time.monotonic() + seconds
        while not is_done() and time.monotonic() < end and not any(map(is_fatal, self.log)):
            self.read_log(POLL_SECONDS)
        self.read_log(0)

    def read_log(self, seconds: float) -> None:
        while select.select([self.log_socket], [], [], seconds)[0]:
            record = self.log_socket.recv(65536).decode("utf-8", "replace")
            self.log.append(without_time(record))
            seconds = 0
