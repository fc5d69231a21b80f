import { lastRelease } from "./builds.ts";
import { testRequests } from "./requests/test-requests.ts";

testRequests(lastRelease, 4);
