/** The formats of the S3 port, for the command that calls that port as a client. */

import { Envelopes } from "../api/s3/admin/envelope.ts";
import { parseBucketPolicy } from "../api/s3/public/bucket-policy.ts";
import { joinPolicy, splitPolicy } from "../api/s3/public/canned-policy.ts";
import { systemClock } from "../base/clock.ts";
import { parseJson } from "../base/json.ts";
import { systemRandom } from "../base/random-source.ts";
import { childrenOf, escapeXml, parseXml, textOf } from "../remote/s3/xml.ts";

export function s3Codecs() {
  const envelopes = new Envelopes({ clock: systemClock, random: systemRandom });
  const policies = { parseBucketPolicy, splitPolicy, joinPolicy };
  return { envelopes, ...policies, childrenOf, escapeXml, parseXml, textOf, parseJson };
}
