import { tinySegments } from "../blob-harness.ts";
import { describeSimulatedLayout } from "../layout-conformance.ts";

describeSimulatedLayout("tiny segments", tinySegments);
