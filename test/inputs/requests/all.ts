/** Every valid request but WebDAV's, which the last release lacks, in the order in which they must be sent to one node. */

import { httpScenarios } from "./http.ts";
import { bucketScenarios } from "./s3-buckets.ts";
import { objectScenarios } from "./s3-objects.ts";
import { stsScenarios } from "./sts.ts";

export const scenarios = [...httpScenarios, ...bucketScenarios, ...objectScenarios, ...stsScenarios];
