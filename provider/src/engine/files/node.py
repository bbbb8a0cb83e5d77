"""Looks at files of a node and changes them: what the package runs on each node, by "python3 -I -", as root.

The text that comes in begins with a line that sets `request`, so that nothing of it stands in a process's arguments. One
line of JSON goes out. Names beside a file: ".NAME.ID.new" is staged, ".NAME.ID.old" is what the file was before, and
".NAME.ID.none" says that there was none; the latter two mean that a rollout has not come to its end.
"""

import contextlib, ctypes, errno, fcntl, grp, hashlib, io, json, math, os, pwd, re, select, shutil, signal, socket, stat, subprocess, sys, tempfile, time, zlib

# Where the copies for checks are made: in memory on any node with systemd, gone with the next boot.
staging_folder = "/run" if os.access("/run", os.W_OK) else tempfile.gettempdir()
# Where uploads wait, and where the copy is made if the new files have more than this many bytes.
disk_folder, most_in_memory = "/var/tmp", 4 << 20
# A larger file is copied only if it changes, and is not read for its digest while it has its stamp.
large_bytes = 1 << 20
# The most that a folder may hold that is copied for a check.
most_files, most_bytes = 5000, 64 * 1024 * 1024
most_words = 6000
# Starts a line that is a message of ours: `ownWords` in pacemaker/model/files.ts.
own_words = "\x1e"
cut_word = r"(?<![^\s\"'])[^\s\"']+(?=\.\.\.)"
# The extended attribute with the SHA-256 of what we have written. It follows the file through a rename and a rollback.
written_attribute = "user.pulumi-pacemaker.sha256"
# The size and the time of a large file as we have written it.
stamp_attribute = "user.pulumi-pacemaker.stamp"
# How a large table was built, and the SHA-256 of its source: postfix/tables.py reads it.
built_attribute = "user.pulumi-pacemaker.built"
# A lock that its holder has not used for so long is void.
lock_seconds = 1800


class Problem(Exception):
    def __init__(self, kind, path, detail=""):
        super().__init__(kind)
        self.told = {"kind": kind, "path": path, "detail": detail}


def parent(path):
    """Opens the folder of a path, one name after the other: a link on the way leads to somebody else's place."""
    folder = os.open("/", os.O_RDONLY | os.O_DIRECTORY)
    names = path.split("/")[1:-1]
    for index, name in enumerate(names):
        so_far = "/" + "/".join(names[: index + 1])
        try:
            inner = os.open(name, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=folder)
        except FileNotFoundError:
            raise Problem("no-folder", path, so_far)
        except OSError as error:
            if error.errno in (errno.ELOOP, errno.ENOTDIR):
                is_link = stat.S_ISLNK(os.lstat(name, dir_fd=folder).st_mode)
                if is_link:
                    raise Problem("link-on-the-way", path, so_far + " leads to " + os.path.realpath(so_far))
                raise Problem("no-folder", path, so_far)
            raise
        finally:
            os.close(folder)
        folder = inner
    return folder


def open_file(name, folder, path):
    """Opens a regular file. Whoever can write to the folder may have put a link or a FIFO in its place since a look."""
    file = os.fdopen(os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=folder), "rb")
    if not stat.S_ISREG(os.fstat(file.fileno()).st_mode):
        file.close()
        raise Problem("no-file", path)
    return file


def beside(path, ending):
    return ".%s.%s.%s" % (os.path.basename(path), request["id"], ending)


def exists(name, folder):
    try:
        os.lstat(name, dir_fd=folder)
        return True
    except FileNotFoundError:
        return False


def remove(name, folder):
    try:
        os.unlink(name, dir_fd=folder)
    except FileNotFoundError:
        pass


def owner_name(uid):
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return str(uid)


def group_name(gid):
    try:
        return grp.getgrgid(gid).gr_name
    except KeyError:
        return str(gid)


def owner_id(path, name):
    try:
        return int(name) if name.isdigit() else pwd.getpwnam(name).pw_uid
    except KeyError:
        raise Problem("no-owner", path, name)


def group_id(path, name):
    try:
        return int(name) if name.isdigit() else grp.getgrnam(name).gr_gid
    except KeyError:
        raise Problem("no-group", path, name)


def text_of(content):
    """A byte that is no UTF-8 comes along as half a surrogate pair, so that what is written back has it as it was."""
    return content.decode("utf-8", "surrogateescape")


def bytes_of(text):
    return text.encode("utf-8", "surrogateescape")


def attribute_of(handle, name):
    try:
        return os.getxattr(handle, name).decode("ascii", "replace")
    except OSError:
        return None


def stamp_of(found):
    return "%d %d" % (found.st_size, found.st_mtime_ns)


def look_at(path):
    try:
        folder = parent(path)
    except Problem as problem:
        # The file is absent if all that is missing on the way to it are folders that staging creates.
        folders, missing = request.get("folders", []), os.path.dirname(path)
        while missing in folders and not os.path.lexists(missing):
            if problem.told["kind"] == "no-folder" and missing == problem.told["detail"]:
                return {"isUnfinished": False}
            missing = os.path.dirname(missing)
        raise
    try:
        name = os.path.basename(path)
        leftover = any(exists(beside(path, ending), folder) for ending in ("old", "none"))
        try:
            found = os.lstat(name, dir_fd=folder)
        except FileNotFoundError:
            return {"isUnfinished": leftover}
        if stat.S_ISLNK(found.st_mode):
            raise Problem("link", path, os.readlink(name, dir_fd=folder))
        if not stat.S_ISREG(found.st_mode):
            raise Problem("folder" if stat.S_ISDIR(found.st_mode) else "no-file", path)
        is_text = path in request.get("texts", [])
        digest, content = hashlib.sha256(), b""
        with open_file(name, folder, path) as file:
            found = os.fstat(file.fileno())
            if is_text and found.st_size > most_bytes:
                raise OSError(errno.EFBIG, os.strerror(errno.EFBIG), path)
            written = attribute_of(file.fileno(), written_attribute)
            is_as_written = written and not is_text and attribute_of(file.fileno(), stamp_attribute) == stamp_of(found)
            # A text is read in one piece. Nothing is read that was added after the file was opened.
            step = most_bytes if is_text else large_bytes
            for start in range(0, 0 if is_as_written else found.st_size, step):
                content = file.read(min(step, found.st_size - start))
                digest.update(content)
        seen = {
            "isUnfinished": leftover,
            "sha256": written if is_as_written else digest.hexdigest(),
            "owner": owner_name(found.st_uid),
            "group": group_name(found.st_gid),
            "uid": str(found.st_uid),
            "gid": str(found.st_gid),
            "mode": "%04o" % stat.S_IMODE(found.st_mode),
            "changedAt": found.st_mtime,
        }
        if written:
            seen["written"] = written
        if is_text:
            seen["text"] = text_of(content)
        return seen
    finally:
        os.close(folder)


def enclosure_of(path):
    """The nearest folder above a path that other users may not enter, as a part of what `look` tells."""
    while path != "/":
        path = os.path.dirname(path)
        found = os.stat(path) if os.path.isdir(path) else None
        if found and not found.st_mode & stat.S_IXOTH:
            mode = "%04o" % stat.S_IMODE(found.st_mode)
            return {"enclosure": {"owner": owner_name(found.st_uid), "group": group_name(found.st_gid), "mode": mode}}
    return {}


def command(argv, seconds=60, umask=0o022):
    """What a command said and how it ended; one that is not there has the code 127, as in a shell."""
    seconds = math.ceil(round(seconds * request.get("timeoutFactor", 1), 6))
    # No pipe: what the command leaves running may hold that open for ever.
    said = tempfile.TemporaryFile(dir=staging_folder)
    try:
        # A group of its own: whatever it has started ends with it.
        process = subprocess.Popen(
            argv, stdin=subprocess.DEVNULL, stdout=said, stderr=subprocess.STDOUT,
            env=dict(os.environ, LC_ALL="C", PATH="/usr/sbin:/usr/bin:/sbin:/bin"), cwd="/",
            start_new_session=True, preexec_fn=lambda: os.umask(umask),
        )
    except FileNotFoundError:
        return {"code": 127, "words": "%s: not found" % argv[0], "isOwn": True}
    except PermissionError:
        return {"code": 126, "words": "%s: may not be run" % argv[0], "isOwn": True}
    try:
        code = process.wait(timeout=seconds)
        words = os.pread(said.fileno(), os.fstat(said.fileno()).st_size, 0).decode("utf-8", "replace")
    except subprocess.TimeoutExpired:
        os.killpg(process.pid, signal.SIGKILL)
        return {"code": 124, "words": "it did not end within %d s, and was ended. %s" % (seconds, request["timeoutAdvice"]), "isOwn": True}
    return {"code": code, "words": words}


def pieces_of(file):
    """The content of a file in whole lines. If the request has none, it is that of the upload or of the node's file."""
    if "content" in file:
        yield bytes_of(file["content"])
        return
    with contextlib.ExitStack() as stack, contextlib.suppress(Problem, OSError):
        source = file.get("source") or stack.enter_context(open_path(file["path"]))
        source.seek(0)
        yield from iter(lambda: source.read(large_bytes) + source.readline(), b"")


def open_path(path):
    folder = parent(path)
    try:
        return open_file(os.path.basename(path), folder, path)
    finally:
        os.close(folder)


def secrets_of(piece):
    # Read in the way in which the words of a tool are, or the two would not be alike.
    content = piece.decode("utf-8", "replace")
    # The lines that enclose a PEM block are the same for every key, and their words occur in ordinary messages.
    content = re.sub(r"-----(BEGIN|END) [A-Z0-9 ]+-----", " ", content)
    return re.findall(r"[^\s=:,;\"'<>]{5,}", content) + re.findall(r"\S{5,}", content)


def shown(result):
    """The words of a tool may quote a file; what only some may read is not shown. Our own messages quote none."""
    if result.get("isOwn"):
        return {"code": result["code"], "words": result["words"]}
    parts = re.split("(?m)^%s(.*)" % own_words, result["words"])
    quoted = "\n".join(parts[::2]).strip().lower()
    cut = tuple(word.lower() for word in re.findall(cut_word, quoted))
    files = [file for file in request["files"] if quoted and not int(file["mode"], 8) & 0o004]
    # A table has millions of words, so only those are kept that the text may have.
    secret = set(
        word for file in files for piece in pieces_of(file) for word in set(secrets_of(piece))
        if word.lower() in quoted or word.lower().startswith(cut)
    )
    parts[::2] = [censored(part, secret) for part in parts[::2]]
    return {"code": result["code"], "words": "".join(parts)[-most_words:]}


def censored(text, secret):
    """Hides the secret words, also where a tool has changed their case, or has cut one off with "..."."""
    spans = []
    lower = text.lower()
    for word in secret:
        if word.lower() in lower:
            spans += [found.span() for found in re.finditer(re.escape(word), text, re.IGNORECASE)]
    for found in re.finditer(cut_word, text):
        if any(word.startswith(found.group()) for word in secret):
            spans.append(found.span())
    result, end = "", 0
    for start, stop in sorted(spans):
        if start >= end:
            result += text[end:start] + "[secret]"
        end = max(end, stop)
    return result + text[end:]


def make(name, folder, content, uid, gid, mode, marks=None, is_copy=False):
    """Makes a file that nobody has read before it is its owner's: it is empty until then.

    The content is bytes or an open file. With `marks`, it gets these extended attributes, and its digest as one more.
    """
    source = io.BytesIO(content) if isinstance(content, bytes) else content
    source.seek(0)
    handle = os.open(name, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, 0o600, dir_fd=folder)
    with os.fdopen(handle, "wb") as file:
        if marks is not None:
            with contextlib.suppress(OSError):
                for attribute, value in [(written_attribute, digest_of(source).hex())] + list(marks.items()):
                    os.setxattr(handle, attribute, value.encode())
        if (uid, gid) != (os.geteuid(), os.getegid()):
            os.fchown(file.fileno(), uid, gid)
        os.fchmod(file.fileno(), mode)
        shutil.copyfileobj(source, file, large_bytes)
        file.flush()
        if marks is not None and file.tell() > large_bytes:
            with contextlib.suppress(OSError):
                os.setxattr(handle, stamp_attribute, stamp_of(os.fstat(handle)).encode())
        if not is_copy:
            os.fsync(file.fileno())


def placeholders(argv):
    return [path for word in argv for path in re.findall(r"\{(/[^{}]*)\}", word)]


def filled(argv, root):
    return [re.sub(r"\{(/[^{}]*)\}", lambda match: root + match.group(1), word) for word in argv]


def on_copy(argv, root):
    """Returns the command that runs on the copy, through the program `view` of script.ts if there is one."""
    view = request.get("view")
    return (view["argv"] + [root] + view["paths"] + ["--"] if view else []) + filled(argv, root)


def copy_folder(path, root):
    """Opens each name once and within its open folder, because another user may put a link in its place meanwhile."""
    count = size = 0
    managed = request.get("all", [])
    ours = set(managed + [os.path.join(os.path.dirname(one), beside(one, ending)) for one in managed for ending in ("old", "new")])

    def copy(name, folder, target):
        nonlocal count, size
        found = os.lstat(name, dir_fd=folder)
        if target[len(root):] in ours and found.st_size > large_bytes:
            return
        count += not stat.S_ISDIR(found.st_mode)
        if count > most_files:
            raise Problem("too-large", path)
        if stat.S_ISLNK(found.st_mode):
            os.symlink(os.readlink(name, dir_fd=folder), target)
        elif stat.S_ISDIR(found.st_mode):
            copy_entries(os.open(name, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW, dir_fd=folder), target)
        elif stat.S_ISREG(found.st_mode):
            with open_file(name, folder, target[len(root):]) as file:
                found = os.fstat(file.fileno())
                size += found.st_size
                if size > most_bytes:
                    raise Problem("too-large", path)
                make(target, None, file.read(found.st_size), found.st_uid, found.st_gid, stat.S_IMODE(found.st_mode), is_copy=True)
            os.utime(target, (found.st_atime, found.st_mtime))

    def copy_entries(folder, target):
        try:
            found = os.fstat(folder)
            os.mkdir(target)
            for name in os.listdir(folder):
                copy(name, folder, os.path.join(target, name))
            os.chown(target, found.st_uid, found.st_gid)
            copy_attributes(folder, target)
            os.chmod(target, stat.S_IMODE(found.st_mode))
            os.utime(target, (found.st_atime, found.st_mtime))
        finally:
            os.close(folder)

    make_folders(root, os.path.dirname(path))
    copy_entries(open_named_folder(path), root + path)


def copy_attributes(handle, target):
    """Copies the extended attributes, such as an ACL and the label of SELinux, as far as the copy's place takes them."""
    with contextlib.suppress(OSError):
        for name in os.listxattr(handle):
            with contextlib.suppress(OSError):
                os.setxattr(target, name, os.getxattr(handle, name))


def open_named_folder(path):
    """Opens a folder that a check names. A link on the way is followed only if it belongs to root or to us."""
    names, so_far = path.split("/"), "/"
    for _ in range(most_files):
        if not names:
            return parent(so_far.rstrip("/") + "/.")
        so_far = os.path.normpath(os.path.join(so_far, names.pop(0)))
        found = os.lstat(so_far)
        if stat.S_ISLNK(found.st_mode):
            above = os.lstat(os.path.dirname(so_far))
            if not {found.st_uid, above.st_uid} <= {0, os.geteuid()}:
                raise Problem("link-on-the-way", path, so_far + " leads to " + os.path.realpath(so_far))
            link = os.readlink(so_far)
            names, so_far = link.split("/") + names, "/" if link.startswith("/") else os.path.dirname(so_far)
    raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)


def make_folders(root, path):
    so_far = ""
    for name in path.split("/")[1:]:
        so_far += "/" + name
        # The copy of a folder has its links, which lead out of the copy.
        if os.path.islink(root + so_far):
            raise Problem("link-on-the-way", path, so_far + " leads to " + os.path.realpath(so_far))
        if not os.path.isdir(root + so_far):
            os.mkdir(root + so_far)
            # What only its folder hides is hidden here too.
            found = os.stat(so_far) if os.path.isdir(so_far) else None
            if found and os.geteuid() == 0:
                os.chown(root + so_far, found.st_uid, found.st_gid)
            os.chmod(root + so_far, stat.S_IMODE(found.st_mode) if found else 0o755)


def try_out(root, stack):
    """Lays the files out as they will be, builds what is made from them, and has the checks look at that."""
    commands = [argv for argv in request["checks"] + request["reports"] + [one["argv"] for one in request["builds"]]]
    # An outer folder holds the inner ones.
    named = sorted(set(path for argv in commands for path in placeholders(argv)))
    for path in named:
        if os.path.isdir(path) and not os.path.isdir(root + path):
            copy_folder(path, root)
    files = []
    for file in request["files"]:
        path = file["path"]
        uid, gid = owner_id(path, file["owner"]), group_id(path, file["group"])
        content = bytes_of(file["content"]) if "content" in file else file.get("source")
        if content is None and path not in request["paths"] + named:
            continue
        if content is None:
            content = stack.enter_context(open_path(path))
        make_folders(root, os.path.dirname(path))
        remove(root + path, None)
        make(root + path, None, content, uid, gid, int(file["mode"], 8), is_copy=True)
        # Postfix waits until a file that was just written is a second old.
        os.utime(root + path, (time.time() - 5,) * 2)
        files.append((path, content, uid, gid, int(file["mode"], 8), {}))
    for one in request["builds"]:
        make_folders(root, os.path.dirname(one["makes"]))
        remove(root + one["makes"], None)
    # Not before: who owns a folder could put a link into its copy, for us to follow.
    os.chmod(root, 0o711)
    failed = []
    for one in request["builds"]:
        path = one["makes"]
        result = command(on_copy(one["argv"], root), seconds=60 + request.get("extraSeconds", 0), umask=0o077)
        if result["code"] != 0 or not os.path.isfile(root + path):
            failed.append(dict(shown(result), argv=one["argv"]))
            continue
        uid, gid = owner_id(path, one["owner"]), group_id(path, one["group"])
        file = stack.enter_context(open_path(root + path))
        os.fchown(file.fileno(), uid, gid)
        os.fchmod(file.fileno(), int(one["mode"], 8))
        marks = {built_attribute: one["origin"]} if "origin" in one else {}
        files.append((path, file, uid, gid, int(one["mode"], 8), marks))
    # What a check says of the whole tells more than a build that it made fail.
    checked = [(argv, command(on_copy(argv, root))) for argv in request["checks"]]
    failed = [dict(shown(result), argv=argv) for argv, result in checked if result["code"] != 0] or failed
    # These are compared with what the look told, and never shown: they must be as they are.
    reports = [] if failed else [command(on_copy(argv, root)) for argv in request["reports"]]
    return files, failed, reports


def findings_of(argv, seconds=60):
    """Runs a command of a trial (trial.ts). Only the lines that it quotes can hold a secret."""
    result = command(argv, seconds=seconds)
    last = result["words"].strip().split("\n")[-1]
    try:
        answer = json.loads(last)
    except ValueError:
        answer = {"findings": [{"kind": "incomplete", "subject": "", "lines": [last]}]}
    for finding in answer["findings"]:
        finding["lines"] = shown({"code": 0, "words": "\n".join(finding["lines"])})["words"].splitlines()
    return answer


def probe():
    return findings_of(request["argv"])


def censor():
    """Runs a command whose output may quote the declared files, or the files that they have replaced."""
    backups = [os.path.join(os.path.dirname(file["path"]), beside(file["path"], "old")) for file in request["files"]]
    request["files"] += [{"path": path, "mode": look_at(path)["mode"]} for path in backups if os.path.lexists(path)]
    return shown(command(request["argv"]))


def system_call(name, *arguments):
    libc = ctypes.CDLL(None)
    return getattr(libc, name)(*[ctypes.c_ulong(one) if isinstance(one, int) else one for one in arguments]) == 0


@contextlib.contextmanager
def folder_for_copies(place):
    """The folder that stands for "/" in a check. A check may give up root's rights, and must then still reach it.

    It lies in a folder that only root can enter. In a mount namespace for us and our commands, one that anybody can pass
    covers that. On a node that permits no namespaces, the outer folder is opened instead.
    """
    new_namespace, bind, recursive, slave, detach = 0x20000, 0x1000, 0x4000, 0x80000, 2
    outer = tempfile.mkdtemp(prefix="pulumi-pacemaker-", dir=place)
    root, cover, mounts = outer + "/copy", outer + "/cover", []

    def mount(source, target, flags):
        return system_call("mount", os.fsencode(source), os.fsencode(target), None, flags, None)

    try:
        for folder in (root, cover, cover + "/copy"):
            os.mkdir(folder)
        os.chmod(cover, 0o711)
        if os.geteuid() == 0:
            if system_call("unshare", new_namespace) and mount("none", "/", recursive | slave):
                for source, target in ((root, cover + "/copy"), (cover, outer)):
                    if not mount(source, target, bind | recursive):
                        break
                    mounts.append(target)
            if outer not in mounts:
                os.chmod(outer, 0o711)
        yield root
    finally:
        for target in reversed(mounts):
            system_call("umount2", os.fsencode(target), detach)
        shutil.rmtree(outer, ignore_errors=True)


def open_upload(path):
    """Another user could make a file of that name, once ours is gone."""
    file = os.fdopen(os.open(path, os.O_RDWR | os.O_NOFOLLOW | os.O_NONBLOCK), "r+b")
    found = os.fstat(file.fileno())
    if found.st_uid != os.geteuid() or found.st_nlink != 1:
        raise Problem("changed", path)
    return file


def upload():
    """Adds compressed pieces to a file that only we can read, which the first request makes. `stage` removes it."""
    prefix, path = "pulumi-pacemaker-upload-", request.get("upload")
    if not path:
        # A run that was killed has left these.
        for entry in os.scandir(disk_folder):
            with contextlib.suppress(OSError):
                if entry.name.startswith(prefix) and entry.stat(follow_symlinks=False).st_mtime < time.time() - lock_seconds:
                    os.unlink(entry.path)
        handle, path = tempfile.mkstemp(prefix=prefix, dir=disk_folder)
        os.close(handle)
    try:
        with open_upload(path) as file:
            file.seek(request["offset"])
            for piece in request["pieces"]:
                file.write(zlib.decompress(base64.b64decode(piece)))
            return {"upload": path, "offset": file.tell()}
    except OSError:
        remove(path, None)
        raise


def take_uploads(stack):
    """Opens each upload as the `source` of its file, and removes its name. Returns the size of all new content."""
    uploaded = [file for file in request["files"] if "upload" in file]
    for file in uploaded:
        file["source"] = stack.enter_context(open_upload(file["upload"]))
        os.unlink(file["upload"])
    for file in uploaded:
        if digest_of(file["source"]).hex() != file["digest"]:
            raise Problem("changed", file["path"])
    return sum(os.fstat(file["source"].fileno()).st_size for file in uploaded)


def stage():
    with contextlib.ExitStack() as stack:
        size = take_uploads(stack)
        for file in request["files"] + [{"path": one["makes"]} for one in request["builds"]]:
            look_at(file["path"])
        size += sum(os.path.getsize(one["from"]) for one in request["builds"] if os.path.isfile(one["from"]))
        root = stack.enter_context(folder_for_copies(disk_folder if size > most_in_memory else staging_folder))
        files, failed, reports = try_out(root, stack)
        answer = {"failed": [without_root(one, root) for one in failed], "reports": [without_root(one, root) for one in reports]}
        if not failed and request.get("trial"):
            answer["findings"] = findings_of(filled(request["trial"], root), 130)["findings"]
        if failed or request["isTrial"]:
            return answer
        create_folders()
        for path, content, uid, gid, mode, marks in files:
            if path not in request["paths"]:
                continue
            folder = parent(path)
            try:
                remove(beside(path, "new"), folder)
                make(beside(path, "new"), folder, content, uid, gid, mode, marks)
            except BaseException:
                remove(beside(path, "new"), folder)
                raise
            finally:
                os.close(folder)
        return answer


def create_folders():
    for path in sorted(request.get("folders", [])):
        folder = parent(path)
        try:
            if not exists(os.path.basename(path), folder):
                os.mkdir(os.path.basename(path), dir_fd=folder)
                os.chmod(os.path.basename(path), 0o755, dir_fd=folder)
        finally:
            os.close(folder)


def delete():
    """Deletes the files, and then each of the folders that is empty. What is gone already is no error."""
    remove_undo()
    count = 0
    for path in request["paths"] + sorted(request["folders"], reverse=True):
        try:
            folder = parent(path)
        except Problem as problem:
            if problem.told["kind"] == "no-folder":
                continue
            raise
        try:
            name = os.path.basename(path)
            if path in request["paths"]:
                count += exists(name, folder)
                for one in [name] + [beside(path, ending) for ending in ("old", "none", "new")]:
                    remove(one, folder)
            elif exists(name, folder) and not os.listdir(path):
                os.rmdir(name, dir_fd=folder)
        finally:
            os.close(folder)
    return activated() if count > 0 else {"failed": []}


def digest_of(file):
    digest = hashlib.sha256()
    for block in iter(lambda: file.read(1 << 20), b""):
        digest.update(block)
    file.seek(0)
    return digest.digest()


def earlier_copy(store, path, digest):
    for name in sorted(os.listdir(store)):
        copy = os.path.join(store, name) + path
        if os.path.isfile(copy):
            with open(copy, "rb") as file:
                if digest_of(file) == digest:
                    return copy
    return None


def preserve():
    """Copies the files into a new folder that only root can enter, unless an earlier one has the same content."""
    store, copies, batch, path = request["copyFolder"], {}, None, request["paths"][0]
    try:
        os.makedirs(store, exist_ok=True)
        if os.stat(store).st_uid != os.geteuid():
            raise OSError(errno.EPERM, "it belongs to another user")
        os.chmod(store, 0o700)
        for path in request["paths"]:
            with open_path(path) as source:
                copies[path] = earlier_copy(store, path, digest_of(source))
                if copies[path]:
                    continue
                batch = batch or tempfile.mkdtemp(prefix=time.strftime("%Y%m%dT%H%M%SZ-", time.gmtime()), dir=store)
                copies[path] = batch + path
                os.makedirs(os.path.dirname(copies[path]), exist_ok=True)
                with open(copies[path], "xb") as copy:
                    shutil.copyfileobj(source, copy)
                    copy.flush()
                    os.fsync(copy.fileno())
        # Each name on the way to a copy must be on the disk too.
        sync_folders(copy.rsplit("/", count)[0] for copy in copies.values() for count in range(copy.count("/")))
    except BaseException as error:
        if batch:
            shutil.rmtree(batch, ignore_errors=True)
        if isinstance(error, OSError):
            raise Problem("no-copy", path, "%s (%s)" % (store, error.strerror))
        raise
    return {"copies": copies}


def without_root(result, root):
    return dict(result, words=result["words"].replace(root, ""))


def keep_type(old, new, folder):
    """With SELinux, the file in the place of another one is of that one's type, and not of its folder's.

    It also gets that one's ACL, if they have the same owner, group and mode.
    """
    handles = []
    try:
        for name in (old, new):
            handles.append(os.open(name, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=folder))
        # An ACL may be what admits the file's reader, and without it the mode would admit the file's group instead.
        is_alike = len(set((one.st_uid, one.st_gid, one.st_mode) for one in map(os.fstat, handles))) == 1
        for label in ["security.selinux"] + ["system.posix_acl_access"] * is_alike:
            # There may be none.
            with contextlib.suppress(OSError):
                os.setxattr(handles[1], label, os.getxattr(handles[0], label))
    except OSError:
        # The file is new.
        pass
    finally:
        for handle in handles:
            os.close(handle)


def refuse_changed():
    """What somebody has written since the look is not in the staged files, and would be lost."""
    temporary = request.get("temporary", {"texts": {}})
    request["texts"] = list(temporary["texts"])

    def lasting(text):
        return re.sub(temporary["lines"], "", text, flags=re.MULTILINE).rstrip("\n")

    for path, digest in request["seen"].items():
        now = look_at(path)
        if now.get("sha256") != digest and not ("text" in now and lasting(now["text"]) == lasting(temporary["texts"][path])):
            raise Problem("changed", path)


def commit():
    """Puts the staged files in their places. What was there stays beside them until `finish`."""
    # Before anything can go wrong: nobody is to go back to these.
    clear(request["ended"], "old", "none")
    refuse_changed()
    moves, backups = [], []
    for path in request["paths"]:
        look_at(path)
        folder = folder_of(path, moves)
        name, new = os.path.basename(path), beside(path, "new")
        old, none = beside(path, "old"), beside(path, "none")
        # This fails if the staged file is gone.
        os.lstat(new, dir_fd=folder)
        # Where a rollout was broken off, what was there before that one is what to go back to.
        if not exists(old, folder) and not exists(none, folder):
            backups.append(path)
            if exists(name, folder):
                os.link(name, old, src_dir_fd=folder, dst_dir_fd=folder, follow_symlinks=False)
            else:
                make(none, folder, b"", os.geteuid(), os.getegid(), 0o600)
        keep_type(name, new, folder)
        moves.append((path, folder, new))
    install_undo(moves)
    hold, refusal = begin_hold(moves)
    if refusal:
        # The rollback then has nothing to restore or to activate here.
        clear(backups, "old", "none")
        remove_undo()
        return {"failed": [], "refusal": {"words": refusal}}
    return switch(moves, hold, activated)


def sync_folders(paths):
    for path in set(os.path.dirname(one) for one in paths):
        handle = os.open(path, os.O_RDONLY | os.O_DIRECTORY)
        try:
            os.fsync(handle)
        finally:
            os.close(handle)


def install_undo(moves):
    """Puts the backups on the disk, and then the unit of undo.ts. A node that cannot take the unit goes on without it."""
    undo = request.get("undo")
    if not undo or len(moves) < 2:
        return
    for folder in set(folder for _, folder, _ in moves):
        os.fsync(folder)
    with contextlib.suppress(OSError):
        for path, text in undo["files"].items():
            remove(path + ".new", None)
            make(path + ".new", None, bytes_of(text), os.geteuid(), os.getegid(), 0o644)
            os.rename(path + ".new", path)
        wants = os.path.dirname(undo["link"])
        if not os.path.isdir(wants):
            os.mkdir(wants)
            os.chmod(wants, 0o755)
        if not os.path.lexists(undo["link"]):
            os.symlink(undo["target"], undo["link"])
        sync_folders([undo["target"], undo["link"]])


def remove_undo():
    undo = request.get("undo")
    paths = [undo["link"]] + [path + ending for path in undo["files"] for ending in ("", ".new")] if undo else []
    paths = [path for path in paths if os.path.lexists(path)]
    for path in paths:
        remove(path, None)
    sync_folders(paths)


def folder_of(path, moves):
    """Opens each folder only once, because they all stay open until the files have been moved."""
    known = [folder for other, folder, _ in moves if os.path.dirname(other) == os.path.dirname(path)]
    return known[0] if known else parent(path)


def switch(moves, hold, activate):
    """Moves the files while their service is held, and activates them. A second process does that if this one dies.

    A move has a path, its open folder, and the name of the file that takes its place, or None to remove the file.
    """

    def complete():
        try:
            for path, folder, source in moves:
                name = os.path.basename(path)
                if source is None:
                    remove(name, folder)
                elif exists(source, folder):
                    os.replace(source, name, src_dir_fd=folder, dst_dir_fd=folder)
        except OSError:
            # Only then: after a SIGTERM, the hold must last until the second process has moved the other files.
            end_hold(hold)
            raise
        failure = end_hold(hold)
        for path, folder, source in moves:
            # A rename leaves both names if they belong to one file.
            remove(source or beside(path, "none"), folder)
        for folder in set(folder for _, folder, _ in moves):
            os.fsync(folder)
        remove_undo()
        return {"failed": [json.loads(failure.decode())]} if failure and failure.strip() else activate()

    ours, theirs = socket.socketpair()
    if os.fork() == 0:
        try:
            os.setsid()
            ours.close()
            for handle in (0, 1, 2):
                os.dup2(os.open(os.devnull, os.O_RDWR), handle)
            theirs.send(b".")
            if not theirs.recv(1):
                complete()
        finally:
            os._exit(0)
    theirs.close()
    ours.recv(1)
    try:
        answer = complete()
    except (Problem, OSError):
        # The caller rolls back.
        ours.send(b".")
        raise
    ours.send(b".")
    return answer


def begin_hold(moves):
    """Starts the command `hold` of script.ts. Returns it, or else None and the reason why it does not hold the service."""
    if not request.get("hold") or not moves:
        return None, None
    ours, theirs = socket.socketpair()
    process = subprocess.Popen(
        request["hold"], stdin=theirs, stdout=theirs, stderr=subprocess.DEVNULL,
        env=dict(os.environ, LC_ALL="C", PATH="/usr/sbin:/usr/bin:/sbin:/bin"), cwd="/", start_new_session=True,
    )
    theirs.close()
    sources = {path: source and os.path.join(os.path.dirname(path), source) for path, _, source in moves}
    answer = tell_hold((process, ours), json.dumps(sources))
    if answer is None:
        return None, "the command that holds the service did not answer in time. " + request["timeoutAdvice"]
    if not answer:
        return None, "the command that holds the service failed. The node's journal has the error"
    if answer.startswith(b"refused: "):
        return None, answer.decode("utf-8", "replace").partition(" ")[2].strip()
    return (process, ours), None


def end_hold(hold):
    return tell_hold(hold, "") if hold else b""


def tell_hold(hold, line):
    """Sends a line, and waits for the answer or for the end of the command. Returns None if it hangs."""
    process, channel = hold
    try:
        channel.sendall(line.encode() + b"\n")
        if select.select([channel], [], [], request["holdSeconds"] * request.get("timeoutFactor", 1))[0]:
            return channel.recv(most_words)
        os.killpg(process.pid, signal.SIGKILL)
        return None
    except OSError:
        # It has ended.
        pass
    return b""


def activated():
    failed = []
    for argv in request["activate"]:
        result = command(argv, seconds=request["activateSeconds"])
        if result["code"] != 0:
            failed.append(dict(shown(result), argv=argv))
            break
    return {"failed": failed}


def revert():
    """Brings back what was there, where it was replaced; once more does no harm."""
    moves = []
    for path in request["paths"]:
        folder = parent(path)
        try:
            remove(beside(path, "new"), folder)
            if exists(beside(path, "old"), folder):
                moves.append((path, folder_of(path, moves), beside(path, "old")))
            elif exists(beside(path, "none"), folder):
                moves.append((path, folder_of(path, moves), None))
        finally:
            os.close(folder)

    def activate():
        hide_old([path for path, _, source in moves if source])
        return activated()

    if not moves:
        remove_undo()
        return {"failed": [], "count": 0}
    install_undo(moves)
    # The new files may be why the service cannot be held, so the old ones come back in any case.
    hold, _ = begin_hold(moves)
    return dict(switch(moves, hold, activate), count=len(moves))


def hide_old(paths):
    """What reads the old files again may quote them. What was built holds the words of its source."""
    restored = [file["path"] for file in request["files"] if file["path"] in paths]
    request["files"] += [{"path": path, "mode": look_at(path)["mode"]} for path in restored]


def clear(paths, *endings):
    for path in paths:
        folder = parent(path)
        try:
            for ending in endings:
                remove(beside(path, ending), folder)
        finally:
            os.close(folder)
    return {}


def unstage():
    return clear(request["paths"], "new")


def finish():
    remove_undo()
    return clear(request["paths"], "old", "none", "new")


def status_of(pid):
    """The name, the parent and the start time of a process."""
    with open("/proc/%s/stat" % pid, errors="replace") as file:
        name, _, rest = file.read().partition("(")[2].rpartition(")")
    return name, rest.split()[1], rest.split()[19]


def own_connection():
    """The process id and the start time of the sshd that serves us. It ends with the run's connection."""
    pid = os.getppid()
    with contextlib.suppress(OSError):
        while True:
            name, above, start = status_of(pid)
            if name.startswith("sshd"):
                return [pid, start]
            pid = above
    return None


def is_connected(connection):
    try:
        return not connection or status_of(connection[0])[2] == connection[1]
    except OSError:
        return False


def take_lock():
    """Takes, renews or releases the lock of lock.ts. Returns who else has it. A full /run must not block a repair."""
    lock = request["lock"]
    with contextlib.suppress(OSError), open(lock["path"], "a+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        with contextlib.suppress(ValueError):
            held = json.load(file)
            is_recent = os.fstat(file.fileno()).st_mtime > time.time() - lock_seconds
            if held["token"] != lock["token"] and is_recent and is_connected(held["connection"]):
                return held["holder"]
        file.truncate(0)
        if request["do"] != "unlock":
            file.write(json.dumps(dict(lock, connection=own_connection())))
    return None


def look():
    files, problems = {}, []
    for path in request["paths"]:
        try:
            files[path] = dict(look_at(path), **enclosure_of(path))
        except Problem as problem:
            problems.append(problem.told)
    for file in request["owners"]:
        try:
            owner_id(file["path"], file["owner"])
            group_id(file["path"], file["group"])
        except Problem as problem:
            problems.append(problem.told)
    status = command(["/usr/sbin/crm_mon", "--output-as=xml", "--inactive"])
    version = command(["/usr/sbin/crm_mon", "--version"])
    named = command(["/usr/sbin/crm_node", "--name"])
    return {
        "node": named["words"].strip() if named["code"] == 0 else "",
        "hostName": os.uname().nodename,
        "status": status["words"] if status["code"] == 0 else "",
        "version": version["words"],
        "files": files,
        "problems": problems,
        "reports": [command(argv) for argv in request["reports"]],
    }


def run():
    try:
        holder = request.get("lock") and take_lock()
        if request["do"] in ("look", "lock", "unlock"):
            return dict(look() if request["do"] == "look" else {}, **({"lockedBy": holder} if holder else {}))
        if holder:
            raise Problem("locked", request["lock"]["path"], holder)
        return {"upload": upload, "stage": stage, "commit": commit, "revert": revert, "unstage": unstage, "finish": finish, "delete": delete, "preserve": preserve, "probe": probe, "censor": censor}[request["do"]]()
    except Problem as problem:
        return {"problems": [problem.told]}
    except OSError as error:
        return {"problems": [{"kind": "system", "path": str(error.filename or ""), "detail": error.strerror or ""}]}


os.umask(0o077)
signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
if sys.getfilesystemencoding() == "ascii":
    # Under sudo the locale is C, where Python 3.6 takes other bytes in paths and arguments only as surrogate escapes.
    request = json.loads(os.fsdecode(bytes_of(json.dumps(request, ensure_ascii=False))))
    print(json.dumps(json.loads(text_of(bytes_of(json.dumps(run(), ensure_ascii=False))))))
else:
    print(json.dumps(run()))
