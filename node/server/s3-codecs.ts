/** The formats of the S3 port, for the command that calls that port as a client. */

import { systemClock } from "../base/clock.ts";
import { parseJson } from "../base/json.ts";
import { systemRandom } from "../base/random-source.ts";
import { childrenOf, escapeXml, parseXml, textOf } from "../remote/s3/xml.ts";
import { Envelopes } from "../s3-format/admin/envelope.ts";
import { parseBucketPolicy } from "../s3-format/bucket/bucket-policy.ts";
import { cannedNameOf, joinPolicy, splitPolicy } from "../s3-format/bucket/canned-policy.ts";
import { parseStrictJson } from "../s3-format/strict-json.ts";

export function s3Codecs() {
  const envelopes = new Envelopes({ clock: systemClock, random: systemRandom });
  const policies = { parseBucketPolicy, splitPolicy, joinPolicy, cannedNameOf, parseStrictJson };
  return { envelopes, ...policies, childrenOf, escapeXml, parseXml, textOf, parseJson };
}
