// Extracts operation, field and element names from the API's source code, to check that the test covers them all.
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { isSubresource } from "../../../node/api/s3/request/subresource.ts";
import { routeRequest } from "../../../node/api/s3/router.ts";
import { S3Error } from "../../../node/s3-format/errors.ts";

const folder = join(import.meta.dirname, "../../../node/api");
const sourceOf = (pattern: string) =>
  globSync(pattern, { cwd: folder })
    .map((file) => readFileSync(join(folder, file), "utf8"))
    .join("\n");
const [allSource, s3Source] = [sourceOf("**/*.ts"), sourceOf("s3/**/*.ts")];

function namesIn(source: string, pattern: RegExp): readonly string[] {
  return [...new Set(Array.from(source.matchAll(pattern), (match) => match.slice(1).join("")))];
}

/**
 * Every operation that the router finds for any method and any subresource named in the source, by its name in the
 * metrics.
 */
export function s3Operations(): readonly string[] {
  const subresources = namesIn(s3Source, /([\w-]+)/g).filter(isSubresource);
  const routes = ["GET", "HEAD", "PUT", "POST", "DELETE"].flatMap((method) =>
    [undefined, ...subresources].flatMap((subresource) =>
      ["", "key"].flatMap((key) => {
        const query = new Map(subresource === undefined ? [] : [[subresource, ""]]);
        try {
          return routeRequest({ request: { method }, query, bucket: "bucket", key }).route;
        } catch (error) {
          if (error instanceof S3Error) return [];
          throw error;
        }
      }),
    ),
  );
  return ["s3 GET /", "s3 GET /?events", ...routes];
}

/** The header fields, query parameters and form fields that are read by name, as `Fields` names them. */
export function fieldsInSource(): readonly string[] {
  const headers = namesIn(allSource, /\bheaders\["([a-z0-9-]+)"\](?! = )/g);
  const parameters = namesIn(s3Source, /\bquery(?:\.get\(|\.has\(|, )"([\w-]+)"/g);
  const formFields = namesIn(sourceOf("s3/form/*.ts"), /\bfields\.get\("([\w-]+)"/g);
  return [
    ...headers.map((name) => `header ${name}`),
    ...parameters.map((name) => `query ${name}`),
    ...formFields.map((name) => `form ${name}`),
  ];
}

/** The element names in the schemas of XML documents. */
export function elementsInSource(): readonly string[] {
  return namesIn(s3Source, /\b([A-Z]\w+): (?:(?:text|group|list|unsupported)\(|flag\b)/g);
}
