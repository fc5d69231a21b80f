/** What an action of AWS STS receives and returns, and the steps that the actions share. */

import { hasCode } from "../../../base/errors.ts";
import { invariant } from "../../../base/invariant.ts";
import { parseStrictJson } from "../../../s3-format/strict-json.ts";
import type { XmlFields } from "../../../s3-format/xml/writer.ts";
import type { SessionLimits } from "../../../service/policy/session-limits.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { type Exchange, requesterOf } from "../../exchange.ts";
import type { S3Options } from "../exchange.ts";
import { StsError } from "./errors.ts";

export interface StsCall {
  readonly options: S3Options;
  readonly exchange: Exchange;
  /** From the query and the form. */
  readonly parameters: ReadonlyMap<string, string>;
  /** Verifies the call's signature, and admits the signer. */
  readonly authenticate: () => Promise<Grant>;
}

export interface StsAction {
  /** Any other, besides `Action` and `Version`, is refused. `N` stands for the position in a list. */
  readonly parameters: readonly string[];
  /** Resolves to the content of the response's `Result` element. */
  readonly run: (call: StsCall) => Promise<XmlFields>;
}

const [minSeconds, defaultSeconds] = [900, 3600];
/** The token carries the policy in a header of each request. */
const maxPolicyBytes = 2048;

/** When the key that the call asks for expires. @throws {StsError} */
export function expiryOf({ parameters, options }: StsCall, maxSeconds = 365 * 24 * 3600): number {
  const text = parameters.get("DurationSeconds") ?? String(defaultSeconds);
  const seconds = /^\d{1,8}$/.test(text) ? Number(text) : 0;
  if (seconds < minSeconds || seconds > maxSeconds)
    throw new StsError("InvalidParameterValue", `DurationSeconds must be ${minSeconds} to ${maxSeconds}`);
  return (Math.floor(options.clock.wallMs() / 1000) + seconds) * 1000;
}

/**
 * Issues a key for the grant, within its own limits, `limits` and the call's `Policy`. Returns the `Credentials` element.
 * @throws {StsError}; {DepositoError} `forbidden`: the cluster is being upgraded
 */
export async function issueCredentials(
  call: StsCall,
  grant: Grant,
  expiresAtMs: number,
  limits: SessionLimits | undefined = grant.sessionLimits,
): Promise<XmlFields> {
  const { options, exchange, parameters } = call;
  invariant(options.sessions !== undefined, () => "STS is served without session tokens");
  const policy = checkedPolicy(call, grant);
  const { accessKeyId, secret, token } = await options.sessions.issueKey({
    id: grant.publicId,
    fingerprint: grant.sessionFingerprint,
    expiresAtMs,
    limits: policy === undefined ? limits : { ...limits, policy },
  });
  const sessionName = sessionNameOf(parameters);
  exchange.response.locals.client = grant.clientId;
  exchange.response.locals.requester = { ...requesterOf(grant), issuedKey: accessKeyId, sessionName };
  const Expiration = new Date(expiresAtMs).toISOString().replace(".000", "");
  return { AccessKeyId: accessKeyId, SecretAccessKey: secret, SessionToken: token, Expiration };
}

function checkedPolicy({ options, parameters }: StsCall, grant: Grant): string | undefined {
  const policy = parameters.get("Policy");
  const refuse = (reason: string) => new StsError("InvalidParameterValue", `Policy: ${reason}`);
  if (Buffer.byteLength(policy ?? "") > maxPolicyBytes) throw refuse(`it may have at most ${maxPolicyBytes} bytes`);
  const compact = policy === undefined ? undefined : JSON.stringify(parseStrictJson(policy, refuse));
  try {
    return options.service.policies.checkTemporaryKey(grant, compact);
  } catch (error) {
    throw hasCode(error, "invalid-body") ? refuse(error.message) : error;
  }
}

function sessionNameOf(parameters: StsCall["parameters"]): string | undefined {
  const name = parameters.get("RoleSessionName") || undefined;
  if (name === undefined || name.length <= 256) return name;
  throw new StsError("InvalidParameterValue", "RoleSessionName may have at most 256 characters");
}

/** The user's ARN, as a bucket policy names it. */
export function arnOf({ publicId }: Grant): string {
  return `arn:aws:iam:::user/${publicId}`;
}
