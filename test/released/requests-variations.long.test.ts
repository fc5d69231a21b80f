import { comparedRelease } from "./choice.ts";
import { testRequests } from "./requests/test-requests.ts";

testRequests(comparedRelease, 4);
