/** A web page's changes, as they arrive from a proxy that answers CORS itself. The bucket's own rule allows only GET. */

import assert from "node:assert/strict";
import { scenarios } from "../../inputs/requests/all.ts";
import { put } from "../../inputs/requests/s3.ts";
import type { Scenario } from "../../inputs/support/scenario.ts";

const ofBrowser = { origin: "https://page.test", "sec-fetch-mode": "cors", "sec-fetch-site": "cross-site" };
const ofProxy = { "x-forwarded-for": "127.0.0.2", "x-forwarded-proto": "https" };
const onlyReads = { CORSConfiguration: { CORSRule: { AllowedMethod: "GET", AllowedOrigin: "*" } } };

export const proxiedScenarios: readonly Scenario[] = [
  "s3 PUT /{bucket}/{key} (v4 link)",
  "s3 PUT /{bucket}/{key} (v2)",
  "s3 POST /{bucket}/{key}?uploads",
  "s3 POST /{bucket} (form, v4)",
  "s3 DELETE /{bucket}/{key}",
].map((name) => ({
  name: `${name} from a page behind a proxy`,
  async prepare(account) {
    const direct = scenarios.find((each) => each.name === name) ?? assert.fail(`no request is named ${name}`);
    const describe = await direct.prepare(account);
    await put(account, "/{bucket}?cors", onlyReads);
    return (fields, credentials) => {
      const spec = describe(fields, credentials);
      return { ...spec, headers: { ...spec.headers, ...ofBrowser, ...ofProxy } };
    };
  },
}));
