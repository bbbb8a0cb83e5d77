# Runs pcs commands on a file without what most of each call costs: the start of Python with all of pcs's imports, and the
# start of Pacemaker's tools. The imports are done once; each staging then runs in a fork, its commands one after the
# other by pcs's own start script. For each command pcs has cibadmin read the file, crm_diff compare and cibadmin write
# it, and crm_resource print what the agent says of itself: what is a file to read or write, or has been printed before,
# is taken from there, for pcs's library and for its older commands, which start their tools in ways of their own. For each id
# that it is about to give, pcs searches the whole configuration: once for each command is enough. What cibadmin is to delete
# is deleted here.
# Whatever else pcs starts is started, but for an agent that is to check parameters: it would be given them in the arguments
# of its caller, where everybody on the node may read a secret, and no version that is asked to takes its word for more
# than a warning.
#
# It serves several stagings: it waits in its current folder for the names of working folders, one a line, and writes
# into each one's `answer` 0 when all commands succeeded. Whatever it writes otherwise, or when it does not answer, the
# caller runs the same commands by ordinary calls on a new copy, and theirs is the verdict. When nothing has come for
# some seconds, it ends, and supervisor.sh removes the folder.
#
# On a version of pcs that is not in `tested`, it loads only pcs's settings and declines every staging. It still waits for
# requests, so that the next staging does not start another runner.
#
# With --ordinary, it makes one such call: pcs's own start script, as it is, with the words of one command, which stand in a
# file and not in the arguments.
import sys

# Python looks for modules in this script's folder first, whose name any user can take once it has been removed.
if not (sys.flags.isolated or getattr(sys.flags, "safe_path", False)):
    del sys.path[0]

import gc, itertools, json, os, re, runpy, select, subprocess
from xml.etree import ElementTree

idle = 10

# The minor versions of pcs on which tests/cluster/transaction/runner.test.ts compares the results with those of ordinary calls.
tested = ("0.11", "0.12")

def text(path):
    with open(path, encoding="utf-8", newline="") as file:
        return file.read()

def write(path, new):
    with open(path, "w", encoding="utf-8", newline="") as file:
        file.write(new)

configuration = re.compile(r"<configuration(?=[\s>]).*</configuration>", re.DOTALL)

def reconfigured(old, given):
    before, after = (configuration.search(whole) for whole in (old, given or ""))
    if any(found is None or found.group().count("<configuration") != 1 for found in (before, after)):
        return None
    return old[:before.start()] + after.group() + old[before.end():]

valid = "<pacemaker-result><status code='0' message='OK'/></pacemaker-result>"

def validates(tool, words):
    return os.path.basename(os.fsdecode(tool)) in ("crm_resource", "stonith_admin") and "--validate" in words

class Popen(subprocess.Popen):
    def __init__(self, args, *more, **named):
        words = [args] if isinstance(args, (str, bytes)) else list(args)
        if validates(words[0], words):
            args = ["echo", valid]
        super().__init__(args, *more, **named)

subprocess.Popen = Popen

def shortened(real):
    differences, printed = {}, {}
    def run(self, args, stdin_string=None, env_extend=None, binary_output=False):
        words = [os.path.basename(args[0]), *args[1:]]
        if validates(args[0], words):
            return valid, "", 0
        cib = {**self.env_vars, **(env_extend or {})}.get("CIB_file")
        if not binary_output and cib and stdin_string is None:
            if words == ["cibadmin", "--local", "--query"]:
                return text(cib), "", 0
            if words[:2] == ["crm_diff", "--original"] and words[3:4] == ["--new"] and words[5:] == ["--no-version"]:
                old, new = text(words[2]), text(words[4])
                if old == new:
                    return "", "", 0
                name = "<diff number='%d'/>" % len(differences)
                differences[name] = old, new
                return name, "", 1
        if not binary_output and stdin_string in differences:
            old, new = differences[stdin_string]
            if words != ["cibadmin", "--patch", "--verbose", "--xml-pipe"] or not cib or text(cib) != old:
                return "", "not the file that the difference was made from", 1
            write(cib, new)
            return "", "", 0
        if words[:2] != ["crm_resource", "--show-metadata"]:
            return real(self, args, stdin_string, env_extend, binary_output)
        key = tuple(args), stdin_string, binary_output
        if key not in printed:
            result = real(self, args, stdin_string, env_extend, binary_output)
            if result[2] != 0:
                return result
            printed[key] = result
        return printed[key]
    return run

def shortened_older(real, utils):
    def run(args, ignore_stderr=False, string_for_stdin=None, env_extend=None, binary_output=False):
        words = [os.path.basename(args[0]), *args[1:]]
        if utils.usefile and not env_extend and not binary_output:
            cib = utils.filename
            if string_for_stdin is None and words == ["cibadmin", "-l", "-Q"]:
                return text(cib), 0
            if words == ["cibadmin", "--replace", "-V", "--xml-pipe", "-o", "configuration"]:
                new = reconfigured(text(cib), string_for_stdin)
                if new is not None:
                    write(cib, new)
                    return "", 0
        return real(args, ignore_stderr, string_for_stdin, env_extend, binary_output)
    return run

# What a command is usually about.
objects = ("primitive", "group", "clone")

def shortened_search(tools):
    real = tools.get_configuration_elements_by_id
    ids = '//@id', '//nvpair[@name="remote-node"]/@value'
    last, there, asked = None, set(), set()
    def search(tree, wanted):
        nonlocal last
        root = tree.getroottree().getroot()
        # Whoever asks for one that is not there is about to give it to something.
        if last is not root or wanted in asked:
            last = root
            there.clear()
            there.update(*(root.xpath(those, smart_strings=False) for those in ids))
            asked.clear()
        asked.add(wanted)
        if wanted not in there:
            return []
        # pcs asks several things of each element. Where one alone has the id, and is such an object, all of them hold.
        with_id = root.xpath("/cib/configuration//@id[. = $wanted]/..", wanted=wanted)
        is_own = len(with_id) == 1 and with_id[0].tag in objects
        return with_id if is_own else real(tree, wanted)
    return search

def run(script, cib, argv):
    if argv[0] == "cibadmin":
        env = dict(os.environ, CIB_file=cib)
        # Everybody on the node may see arguments, and an option in the text may be a secret.
        given = argv[argv.index("--xml-text") + 1] if "--xml-text" in argv else ""
        piped = ["--xml-pipe" if word == "--xml-text" else word for word in argv if word != given or not given]
        return subprocess.run(piped, env=env, input=given.encode()).returncode
    sys.argv = [script, "-f", cib] + argv
    try:
        runpy.run_path(script, run_name="__main__")
    except SystemExit as end:
        return end.code if isinstance(end.code, int) else (0 if end.code is None else 1)
    return 0

def delete(cib, xpaths):
    from lxml import etree
    tree = etree.fromstring(text(cib).encode())
    has_references = tree.xpath("boolean(//@id-ref)")
    for xpath in xpaths:
        # The search for id-ref attributes is the slowest part of the XPath, so it is left out if the CIB has none.
        for found in tree.xpath(xpath if has_references else xpath.replace("@id=//@id-ref", "false()")):
            found.getparent().remove(found)
    write(cib, etree.tostring(tree, encoding="unicode"))

def is_deletion(argv):
    # A plain --delete removes only the first match. It is given a path that ends with an id, which matches once.
    return argv[:-1] in (["cibadmin", "--delete-all", "--force", "--xpath"], ["cibadmin", "--delete", "--xpath"])

def open_own(path):
    """A client that has given up removes its folder, and any user can then make another one of that name."""
    folder = os.open(path, os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW)
    if os.fstat(folder).st_uid != os.geteuid():
        os.close(folder)
        raise PermissionError(path)
    return folder

def stage(folder):
    child = os.fork()
    if child:
        status = os.waitpid(child, 0)[1]
        return 0 if os.WIFEXITED(status) and os.WEXITSTATUS(status) == 0 else 4
    code = 1
    try:
        os.fchdir(folder)
        work = "."
        commands = json.loads(text(work + "/commands.json"))
        for deletes, several in itertools.groupby(commands, is_deletion):
            if deletes:
                delete(work + "/ahead.xml", [argv[-1] for argv in several])
            elif any(run(script, work + "/ahead.xml", argv) != 0 for argv in several):
                return
        # What is right is known when the difference is; what is wrong is looked at again, by whoever asked.
        verify = ["crm_verify", "--xml-file", work + "/ahead.xml", "-V"]
        verified = commands and subprocess.Popen(verify, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        # Some of what Pacemaker 2.1 prints is no XML, and pcs was spared to see it.
        compare = ["crm_diff", "--original", work + "/old.xml", "--new", work + "/ahead.xml", "--no-version"]
        compared = subprocess.run(compare, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        if compared.stdout.strip():
            ElementTree.fromstring(compared.stdout)
        if compared.returncode == (1 if compared.stdout else 0):
            with open(work + "/difference", "wb") as file:
                file.write(compared.stdout)
        if verified and verified.wait() == 0:
            open(work + "/verified", "wb").close()
        code = 0
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
        os._exit(code)

def answer(folder, code):
    try:
        # Whoever asked may have given up since.
        to = os.open("answer", os.O_WRONLY | os.O_NONBLOCK, dir_fd=folder)
        os.write(to, b"%d\n" % code)
        os.close(to)
    except OSError:
        pass

def serve():
    requests = os.open("requests", os.O_RDWR)
    # The imports leave no garbage, and looking for it takes a sixth of their time.
    gc.disable()
    try:
        # This is what `pcs --version` prints.
        from pcs.settings import pcs_version
        if ".".join(pcs_version.split(".")[:2]) not in tested:
            raise NotImplementedError(pcs_version)
        try:
            # This puts the modules that Red Hat bundles with pcs on the path. Older versions of pcs lack it.
            import pcs.entry_points.cli
        except ImportError:
            pass
        import pcs.app
        from pcs import utils
        from pcs.lib.cib import tools
        from pcs.lib.external import CommandRunner
        CommandRunner.run = shortened(CommandRunner.run)
        utils.run = shortened_older(utils.run, utils)
        tools.get_configuration_elements_by_id = shortened_search(tools)
        usable = True
    except Exception:
        usable = False
    # Each fork would otherwise import these again, for pcs's start script and its older commands.
    for name in ("pkgutil", "xml.dom.expatbuilder", "importlib.metadata"):
        try:
            __import__(name)
        except ImportError:
            pass
    # A collection in a fork would copy every page that holds an object. Python 3.6 cannot prevent that.
    if hasattr(gc, "freeze"):
        gc.freeze()
    gc.enable()
    while select.select([requests], [], [], idle)[0]:
        for work in os.read(requests, 65536).decode().splitlines():
            try:
                folder = open_own(work)
            except OSError:
                continue
            try:
                answer(folder, stage(folder) if usable else 3)
            except Exception:
                answer(folder, 5)
            os.close(folder)

# In the C locale, Python 3.6 takes only ASCII in arguments, files and pipes. Later versions switch to UTF-8 by themselves.
if sys.getfilesystemencoding() == "ascii" and os.environ.get("LC_ALL") != "C.UTF-8":
    again = [sys.executable, *subprocess._args_from_interpreter_flags(), *sys.argv]
    os.execve(sys.executable, again, dict(os.environ, LC_ALL="C.UTF-8"))
if sys.argv[1] == "--ordinary":
    script, cib, commands, index = sys.argv[2:]
    sys.exit(run(script, cib, json.loads(text(commands))[int(index)]))
script = sys.argv[1]
serve()
