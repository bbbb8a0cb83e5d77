# Runs several commands that only read, all at once, and prints what each has said, as JSON. The text that comes in begins with a
# line that sets `jobs`: by name, the command, and what it reads from its standard input. The next line sets `seconds`, the
# time limit of each command.
import json, os, subprocess
from concurrent.futures import ThreadPoolExecutor
environment = {**os.environ, "PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C", "SYSTEMD_PAGER": "", "SYSTEMD_COLORS": "0"}
def run(job):
    try:
        done = subprocess.run(job["argv"], input=job.get("stdin", "").encode(), stdout=subprocess.PIPE, stderr=subprocess.PIPE, env=environment, timeout=seconds)
    except (OSError, subprocess.SubprocessError) as error:
        return {"code": 127, "stdout": "", "stderr": str(error)}
    return {"code": done.returncode, "stdout": done.stdout.decode("utf-8", "replace"), "stderr": done.stderr.decode("utf-8", "replace")}
with ThreadPoolExecutor(8) as pool:
    print(json.dumps(dict(zip(jobs, pool.map(run, jobs.values())))))
