/** Which Debian releases a test runs on. `--suite NAME` of the test commands overrides each choice. */
import { selectableSuites, suites, type Suite } from "../../lab";

function requestedSuite(): Suite | undefined {
  return selectableSuites.find((suite) => suite === process.env.PACEMAKER_TEST_SUITE);
}

/** The release for a test whose subject is the same on both. */
export function oneSuite(usual: Suite): Suite {
  return requestedSuite() ?? usual;
}

/** The releases for a test whose subject differs between them: both in `npm run test:all`, and otherwise `usual`. */
export function bothSuites(usual: Suite): readonly Suite[] {
  return process.env.PACEMAKER_EVERY_SUITE === "1" && !requestedSuite() ? suites : [oneSuite(usual)];
}

/** The release for a test whose subject exists only there. The list is empty if `--suite` names the other release. */
export function onlyOn(suite: Suite): readonly Suite[] {
  return oneSuite(suite) === suite ? [suite] : [];
}
