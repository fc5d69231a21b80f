/** Reads a call to AWS STS, which arrives on the S3 port, and runs its action. */

import { hash } from "node:crypto";
import { S3Error } from "../../../s3-format/errors.ts";
import type { Grant } from "../../../service/request/grant.ts";
import type { Exchange } from "../../exchange.ts";
import { parseQuery } from "../../request-target.ts";
import { documentBody } from "../../transfer/file-body.ts";
import { hasBody } from "../../transfer/unused-body.ts";
import type { S3Options } from "../exchange.ts";
import { assumeRole, getCallerIdentity } from "./assume-role.ts";
import type { StsAction } from "./call.ts";
import { StsError, sendStsResult } from "./errors.ts";
import { assumeRoleWithWebIdentity } from "./web-identity.ts";

const actions: ReadonlyMap<string, StsAction> = new Map([
  ["AssumeRole", assumeRole],
  ["AssumeRoleWithWebIdentity", assumeRoleWithWebIdentity],
  ["GetCallerIdentity", getCallerIdentity],
]);

const version = "2011-06-15";
/** Room for a provider's two tokens and an encoded policy. The body is read before its sender is known. */
const maxBodyBytes = 144 * 1024;

/** Whether a request without a bucket is an STS or IAM call. These send their action in a form body or in the query. */
export function isStsCall({ request, target }: Exchange): boolean {
  return isForm(request) || /(?:^|&)Action=/.test(target.query);
}

function isForm({ method, headers }: Exchange["request"]): boolean {
  return method === "POST" && /^application\/x-www-form-urlencoded\b/i.test(headers["content-type"] ?? "");
}

/** @throws what `sendStsError` sends */
export async function serveSts(
  options: S3Options,
  exchange: Exchange,
  authenticate: (bodySha256: string) => Promise<Grant>,
): Promise<void> {
  const body = await readBody(options, exchange);
  const parameters = parseQuery(`${exchange.target.query}&${body.toString("latin1")}`);
  const name = parameters.get("Action") ?? "";
  const action = actions.get(name);
  if (action === undefined)
    throw new StsError("InvalidAction", `of STS and IAM, only these are supported: ${[...actions.keys()].join(", ")}`);
  exchange.response.locals.route = `s3 STS ${name}`;
  if (parameters.get("Version") !== version) throw new StsError("MissingParameter", `send Version=${version}`);
  for (const [parameter, value] of parameters) {
    const listed = parameter.replace(/\.member\.\d+/, ".member.N");
    // SDKs send an empty list as an empty value.
    const isKnown =
      value === "" || /^(?:Action$|Version$|X-Amz-)/.test(parameter) || action.parameters.includes(listed);
    if (!isKnown)
      throw new StsError("InvalidParameterValue", `${name} does not support ${parameter.slice(0, 100)}: remove it`);
  }
  const call = { options, exchange, parameters, authenticate: () => authenticate(hash("sha256", body)) };
  sendStsResult(exchange, name, await action.run(call));
}

async function readBody({ config }: S3Options, exchange: Exchange): Promise<Buffer> {
  if (!hasBody(exchange.request)) return Buffer.alloc(0);
  const tooLarge = () => new S3Error("EntityTooLarge", "the body of an STS call is at most 144 KiB").toServiceError();
  const bytes = documentBody(exchange, config.limits.uploadIdleMs, { maxBytes: maxBodyBytes, tooLarge });
  return Buffer.concat(await Array.fromAsync(bytes));
}
