/** Runs one half of the selected unit test files. */
import { declareUnitTests } from "../declareUnitTests";

declareUnitTests({ lane: 0, lanes: 2 });
