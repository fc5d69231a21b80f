import { type Release, releases } from "./builds.ts";
import { testRequests } from "./requests/test-requests.ts";

for (const release of Object.keys(releases) as Release[]) testRequests(release, 4);
