/** Runs all selected unit test files in one process. */
import { declareUnitTests } from "./declareUnitTests";

declareUnitTests({ lane: 0, lanes: 1 });
