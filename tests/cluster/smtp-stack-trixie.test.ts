/** The main job on Debian 13. */
import { oneSuite } from "../../harness/cluster";
import { testMainJob } from "./mainJob";

testMainJob(oneSuite("trixie"));
