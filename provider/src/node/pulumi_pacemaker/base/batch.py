"""Runs several commands that only read, all at once."""

import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Dict

ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C", "SYSTEMD_PAGER": "", "SYSTEMD_COLORS": "0"}


def main(jobs: Dict[str, Dict[str, Any]], seconds: float) -> object:
    """Returns the result of each job by its name. `seconds` is the time limit of each."""

    def run(job: Dict[str, Any]) -> object:
        stdin, pipe, env = job.get("stdin", "").encode(), subprocess.PIPE, {**os.environ, **ENVIRONMENT}
        try:
            done = subprocess.run(job["argv"], input=stdin, stdout=pipe, stderr=pipe, env=env, timeout=seconds)
        except (OSError, subprocess.SubprocessError) as error:
            return {"code": 127, "stdout": "", "stderr": str(error)}
        stdout, stderr = (output.decode("utf-8", "replace") for output in (done.stdout, done.stderr))
        return {"code": done.returncode, "stdout": stdout, "stderr": stderr}

    with ThreadPoolExecutor(8) as pool:
        return dict(zip(jobs, pool.map(run, jobs.values())))
