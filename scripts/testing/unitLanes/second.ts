/** Runs the other half of the selected unit test files. */
import { declareUnitTests } from "../declareUnitTests";

declareUnitTests({ lane: 1, lanes: 2 });
