import type { FileRecord } from "../../catalog/model/types.ts";
import type { Service } from "../../service/service.ts";
import type { Exchange } from "../exchange.ts";

/** Proxies give up an answer that brings no byte for a minute. */
const maxWaitSeconds = 50;

/** The field's description in the OpenAPI document. */
export const preferDescription = `wait=N: answer when the file is whole, or after N seconds, ${maxWaitSeconds} at most (RFC 7240)`;

/** Waits as `Prefer: wait=N` asks; returns the record, and the header fields that confirm the preference. */
export async function applyWaitPreference(
  service: Pick<Service, "whenReplicated">,
  { request, response }: Exchange,
  record: FileRecord,
): Promise<{ readonly record: FileRecord; readonly headers: Readonly<Record<string, string>> }> {
  const { prefer } = request.headers;
  const requestedSeconds = prefer === undefined ? undefined : parseWait([prefer].flat().join(", "));
  if (requestedSeconds === undefined) return { record, headers: {} };
  const seconds = Math.min(requestedSeconds, maxWaitSeconds);
  const disconnect = new AbortController();
  const onClose = () => disconnect.abort();
  response.once("close", onClose);
  const latest = await service.whenReplicated(record, { withinMs: seconds * 1000, signal: disconnect.signal });
  response.off("close", onClose);
  return { record: latest, headers: { "Preference-Applied": `wait=${seconds}` } };
}

const wait = /(?:^|,)[ \t]*wait[ \t]*(?:=([^,;]*))?(?=[,;]|$)/i;
const seconds = /^[ \t]*("?)(\d{1,9})\1[ \t]*$/;

/**
 * The seconds of the preference `wait` (RFC 7240 §4.3); undefined when there is none, or none that can be understood: a
 * preference is never refused. Of several, the first counts.
 */
export function parseWait(value: string | undefined): number | undefined {
  const text = wait.exec(value ?? "")?.[1];
  const digits = seconds.exec(text ?? "")?.[2];
  return digits === undefined ? undefined : Number(digits);
}
