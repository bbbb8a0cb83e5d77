/** Plugs Postfix into the generic code. */
import type { Service } from "../../engine/lifecycle/service";
import { findSystemdUnitName } from "../../pacemaker/model/unit";
import { reportMembersAfterPostfix } from "../agents/afterPostfix";
import { warnOfGraceLimits } from "../agents/graceLimits";
import { addPostfixSettings, describePostfixSettings } from "../configuration/installedSettings";
import { verifyOnRefresh, verifyStarted } from "../intake/verify";
import { mailLint } from "../lint";
import { findReaders, findReadingStacks, readersOfFiles } from "../model/fileReaders";
import { findStackMembers, hasPostfixOfUnit } from "../model/stacks";
import { warnOfDrainLimits } from "../queues/drainLimits";
import { warnOfPostfixMoves } from "../queues/moveWarnings";
import { assertNoMailStranded, warnOfMailLeftBehind } from "../queues/strandedMail";
import { isOnSpool } from "../spool/model/locate";
import {
  recordAcceptedDifferences,
  recordVerifySync,
  assertDeleteStrandsNoMail,
  checkPlannedPostfix,
  checkPostfix,
  checkSpoolOnNewNodes,
  warnOfChangedPostfix,
  refreshPostfix,
} from "./checks";
import { checkQueuedMail, assertGroupStopStrandsNoMail, checkPostfixListens } from "./groupChecks";
import { assertPostfixNotBoundTo } from "./instance";
import { assertUnitChangeStrandsNoMail, readQueuesOutput } from "./mailQueues";
import { assertSamePostfix } from "./setup";
import { postfixUnitSetup } from "./unitSetup";
import { assertNotUsedByPostfix } from "./usedByPostfix";

export const mail: Service = {
  stacks: { findMembers: findStackMembers, readersOfFiles, findReaders, findReadingStacks },
  lint: mailLint,
  engine: {
    previewResource: reportMembersAfterPostfix,
    async previewProgram(session, program) {
      await Promise.all([warnOfDrainLimits(session, program), warnOfGraceLimits(session, program)]);
    },
    warnOfMoves: warnOfPostfixMoves,
    assertNotUsed: assertNotUsedByPostfix,
  },
  address: { assertUnused: assertPostfixNotBoundTo, verifyStarted, verifyOnRefresh },
  unit: {
    check: checkPostfix,
    checkPlanned: checkPlannedPostfix,
    checkNewNodes: checkSpoolOnNewNodes,
    isInCluster: hasPostfixOfUnit,
    assertSameOnNodes: assertSamePostfix,
    assertChangeLosesNothing: assertUnitChangeStrandsNoMail,
    warnOfChange: warnOfChangedPostfix,
    readOutputs: readQueuesOutput,
    afterApply: recordVerifySync,
    refresh: refreshPostfix,
    assertDeleteLosesNothing: assertDeleteStrandsNoMail,
    afterDelete: (session, resource) => recordAcceptedDifferences(session, resource, false),
    warnOfLeftovers: warnOfMailLeftBehind,
    setupOf: postfixUnitSetup,
  },
  group: {
    checkNew: checkPostfixListens,
    checkChange: checkQueuedMail,
    assertStopLosesNothing: assertGroupStopStrandsNoMail,
  },
  machines: {
    describe: describePostfixSettings,
    configure: addPostfixSettings,
    async assertLeavingLosesNothing(session, cib, { clusterName, strandedMail }, outcome) {
      for (const id of cib.primitives.keys())
        await assertNoMailStranded(
          session,
          clusterName,
          findSystemdUnitName(cib, id) ?? "",
          strandedMail,
          (_node, queue) => !queue || !isOnSpool(cib, queue),
          outcome,
        );
    },
  },
};
