"""The part of the trial that asks for whom the new files relay, and whether they meet the expectations."""

import contextlib
import os
from typing import Callable, List

from pulumi_pacemaker.base.findings import OWN_WORDS, Finding
from pulumi_pacemaker.postfix.configuration import Configuration
from pulumi_pacemaker.trial import sandbox
from pulumi_pacemaker.trial.expectations import judge_expectations, read_expectations
from pulumi_pacemaker.trial.harms import Policy, name_of_harm
from pulumi_pacemaker.trial.questions import Questions, networks_of
from pulumi_pacemaker.trial.relaying import Opening, added_openings, find_openings
from pulumi_pacemaker.trial.running import ask_present_files
from pulumi_pacemaker.trial.throwaway import ThrowawayPostfix


class PolicyTrial:
    def __init__(self, policy: Policy, folder: str, root: str, configuration: Configuration) -> None:
        """Call it outside of the sandbox. The new files are below `root`."""
        self.configuration = configuration
        self.networks = networks_of(root + folder).replace(root + folder, folder)
        paths = [path for path in (root + policy.expectFile, policy.expectFile) if os.path.isfile(path)]
        self.expectations = read_expectations(paths[0]) if paths else []
        values = {value for service in configuration.services for value in service.settings.values()}
        self.tables_of_others = [path for path in policy.pathsOfOthers if any(f":{path}" in one for one in values)]
        self.find_old_openings = sandbox.on_demand(lambda: ask_present_files(folder, find_openings))

    def prepare(self, postfix: ThrowawayPostfix) -> Callable[[], List[Finding]]:
        """Call it before Postfix starts, and the returned function while it runs."""
        questions = Questions(postfix, self.configuration, self.networks)
        if any(one.nextHop for one in self.expectations):
            questions.add_deliveries()

        def ask() -> List[Finding]:
            findings: List[Finding] = []
            try:
                findings += self.judge_openings(find_openings(questions))
                findings += map(self.with_tables_of_others, judge_expectations(questions, self.expectations))
            except ChildProcessError as error:
                findings.append(Finding("incomplete", "", [f"{OWN_WORDS}The policy was not tried, because {error}."]))
            return findings

        return ask

    def with_tables_of_others(self, finding: Finding) -> Finding:
        """In a preview, such a table does not have its new content yet."""
        lines = [f"{OWN_WORDS}Another resource installs the table {path}" for path in self.tables_of_others]
        return finding._replace(lines=finding.lines + lines)

    def judge_openings(self, openings: List[Opening]) -> List[Finding]:
        if openings:
            # A Postfix that does not work relays for nobody.
            with contextlib.suppress(OSError):
                openings = added_openings(openings, self.find_old_openings(None))
        if not openings:
            return []
        particulars = [os.fsencode(text) for one in openings for text in (one.service, *one.envelope, *one.rules)]
        name = name_of_harm("open-relay", particulars)
        return [Finding("open-relay", name, [OWN_WORDS + one.describe() for one in openings])]
