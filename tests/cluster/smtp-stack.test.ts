/** The main job on Debian 12. */
import { oneSuite } from "../../harness/cluster";
import { testMainJob } from "./mainJob";

testMainJob(oneSuite("bookworm"));
