/** Documents near their size limits. The limits are written out, so that they do not shrink with today's code. */

import { operation } from "../../inputs/requests/s3.ts";
import type { Scenario } from "../../inputs/support/scenario.ts";
import { stsRequest } from "../../inputs/support/write-request.ts";

function numbered<Item>(count: number, itemOf: (index: number) => Item): Item[] {
  return Array.from({ length: count }, (_, index) => itemOf(index));
}

/** A policy with as many resources as fit in `maxBytes`. */
function fullPolicy(maxBytes: number, statement: object, resourceOf: (index: number) => string): string {
  const documentOf = (count: number) => {
    const Resource = numbered(count, (index) => `arn:aws:s3:::${resourceOf(index)}`);
    const Statement = [{ Effect: "Allow", Action: "s3:GetObject", ...statement, Resource }];
    return JSON.stringify({ Version: "2012-10-17", Statement });
  };
  let count = 1;
  while (documentOf(count + 1).length <= maxBytes) count++;
  return documentOf(count);
}

const bucketPolicies = (["owner", "user"] as const).flatMap((key) =>
  ["Allow", "Deny"].map((Effect) =>
    operation(
      "PUT /{bucket}?policy",
      async (account) => {
        const { bucket, userName } = account;
        if (key === "user") {
          await account.credentials(key);
          await account.setUpJson("PATCH /v1/users/{name}", { policies: ["readwrite"] }, { name: userName });
        }
        return { body: fullPolicy(20_480, { Effect, Principal: "*" }, (index) => `${bucket}/${index}/*/public/*`) };
      },
      { key, name: `largest ${Effect} by the ${key}` },
    ),
  ),
);

const userPolicy = operation(
  "PUT /minio/admin/v3/add-canned-policy",
  ({ bucket }) => ({
    query: { name: "large" },
    body: fullPolicy(20_480, {}, (index) => `${bucket}/${index}/*/public/*`),
  }),
  { name: "largest" },
);

const sessionPolicy: Scenario = {
  name: "s3 POST / (AssumeRole with the largest policy)",
  key: "user",
  prepare:
    ({ bucket }) =>
    (fields) =>
      stsRequest(fields, "AssumeRole", { Policy: fullPolicy(2048, {}, (index) => `${bucket}/${index}/*`) }),
};

const element = (name: string, ...content: readonly string[]) => `<${name}>${content.join("")}</${name}>`;
const tagging = (count: number) => {
  const tag = (index: number) =>
    element("Tag", element("Key", `${index}`.padEnd(128, "k")), element("Value", "v".repeat(256)));
  return element("Tagging", element("TagSet", ...numbered(count, tag)));
};
const expiry = (index: number) =>
  `<Rule><ID>${index}</ID><Status>Enabled</Status><Filter><Prefix>${index}/</Prefix></Filter><Expiration><Days>90</Days></Expiration></Rule>`;
const origins = numbered(100, (index) => element("AllowedOrigin", `https://a${index}.test`));
const objects = numbered(1000, (index) => element("Object", element("Key", `folder/${index}`)));

const xmlDocuments = Object.entries({
  "PUT /{bucket}?tagging": tagging(50),
  "PUT /{bucket}/{key}?tagging": tagging(10),
  "PUT /{bucket}?cors": element("CORSConfiguration", element("CORSRule", element("AllowedMethod", "GET"), ...origins)),
  "PUT /{bucket}?lifecycle": element("LifecycleConfiguration", ...numbered(350, expiry)),
  "POST /{bucket}?delete": element("Delete", element("Quiet", "true"), ...objects),
}).map(([call, body]) => operation(call, () => ({ body }), { name: "largest" }));

export const largeScenarios: readonly Scenario[] = [...bucketPolicies, userPolicy, sessionPolicy, ...xmlDocuments];
