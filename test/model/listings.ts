/** Reads S3's listings for the comparison with the model and for the checks of side effects. */
import { Violation } from "./findings.ts";
import type { Server } from "./server.ts";

export const texts = (xml: string, tag: string): (string | undefined)[] =>
  [...xml.matchAll(new RegExp(`<${tag}>([^<]*)<`, "g"))].map(([, text]) => text);
export const text = (xml: string, tag: string): string | undefined => texts(xml, tag)[0];

interface ListedEntry {
  readonly name: string;
  /** The size of a version. */
  readonly what: number | "marker";
  readonly id: string | undefined;
  readonly isLatest: boolean;
  readonly at: string | undefined;
}

/** The bucket's versions and delete markers; undefined if it does not exist. */
export async function s3Listing(
  server: Pick<Server, "send">,
  bucket: string,
): Promise<readonly ListedEntry[] | undefined> {
  const response = await server.send({ api: "s3", method: "GET", path: `/${bucket}?versions` });
  if (response.status === 404) return undefined;
  if (response.status !== 200) throw new Violation("a listing fails", response.text);
  return [...response.text.matchAll(/<(Version|DeleteMarker)>(.*?)<\/\1>/gs)].map(([, tag, xml = ""]) => ({
    name: `${bucket}/${text(xml, "Key")}`,
    what: tag === "Version" ? Number(text(xml, "Size")) : "marker",
    id: text(xml, "VersionId"),
    isLatest: text(xml, "IsLatest") === "true",
    at: text(xml, "LastModified"),
  }));
}

/** The unfinished uploads of all buckets, by name and then by age. */
export async function uploadListing(server: Server): Promise<readonly { name: string; id: string; since: number }[]> {
  const response = await server.send({ api: "s3", method: "GET", path: "/all-files?uploads" });
  if (response.status !== 200) throw new Violation("a listing fails", response.text);
  return [...response.text.matchAll(/<Upload>(.*?)<\/Upload>/gs)].map(([, xml = ""]) => ({
    name: String(text(xml, "Key")),
    id: String(text(xml, "UploadId")),
    since: Date.parse(String(text(xml, "Initiated"))),
  }));
}

/** Answers a repeated read from memory until `maintain` ends the next step, because both readers ask much the same. */
export function withSharedReads(server: Server): Server {
  const reads = new Map<string, ReturnType<Server["send"]>>();
  return {
    ...server,
    send(request) {
      if (request.method !== "GET") return server.send(request);
      const key = `${request.by ?? "owner"} ${request.api} ${request.path} ${JSON.stringify(request.headers ?? {})}`;
      const response = reads.get(key) ?? server.send(request);
      reads.set(key, response);
      return response;
    },
    maintain() {
      reads.clear();
      return server.maintain();
    },
  };
}
