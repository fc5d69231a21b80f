/** The ways in which the requests of real programs differ from the valid request of a scenario. */

import { headerSamples } from "../../inputs/requests/headers.ts";
import { type KeyKind, keyKinds } from "../../inputs/support/account.ts";
import type { DocumentedRoute } from "../../inputs/support/api-document.ts";
import { type Changes, Optional, type Pairs } from "../../inputs/support/fields.ts";
import type { RawRequest } from "../../inputs/support/raw-exchange.ts";
import { fieldsInSource } from "../../inputs/support/source-names.ts";
import { protocolOf, type RequestSpec } from "../../inputs/support/write-request.ts";

export interface Variation {
  readonly name: string;
  readonly key?: KeyKind;
  readonly changes?: Changes;
  readonly beforeSigning?: (spec: RequestSpec) => RequestSpec;
  readonly afterSigning?: (request: RawRequest) => RawRequest;
}

/** A valid request, and the names of its fields. */
export interface Outline {
  readonly spec: RequestSpec;
  readonly sentFields: readonly string[];
  readonly omittedFields: readonly string[];
}

export const plain: Variation = { name: "plain" };
export const withEachKey: readonly Variation[] = keyKinds.map((key) => ({ name: `as ${key}`, key }));

const withQuery = (name: string, value: string): Variation => ({
  name: `with query ${name}`,
  beforeSigning: (spec) => ({ ...spec, query: { ...spec.query, [name]: value } }),
});

const withHeader = (name: string, value: string): Variation => ({
  name: `with header ${name}`,
  beforeSigning: (spec) => ({ ...spec, headers: { ...spec.headers, [name]: value } }),
});

function presigned({ name, beforeSigning = (spec) => spec }: Variation): Variation {
  return { name: `presigned, ${name}`, beforeSigning: (spec) => ({ ...beforeSigning(spec), signature: "v4 link" }) };
}

const capitalised = (name: string) => name.replaceAll(/\b[a-z]/g, (letter) => letter.toUpperCase());
const sampleOf = (value: Pairs[string]) => (value instanceof Optional ? value.value : value);
const canPresign = (spec: RequestSpec) => protocolOf(spec) === "s3" && spec.signature === undefined;

/** What caches, proxies and HTTP libraries do to any request. */
export function commonVariations({ spec }: Outline): readonly Variation[] {
  const throughProxy: Variation = {
    name: "with capitalised and unknown headers",
    afterSigning: (request) => ({
      ...request,
      headers: [...request.headers.map(([name, value]) => [capitalised(name), value] as const), ["X-Unknown", "1"]],
    }),
  };
  return [throughProxy, withQuery("unknown", "1"), ...(canPresign(spec) ? [presigned(withQuery("x-id", "Name"))] : [])];
}

/** Each field of the request left out or added, and each parameter in another spelling. */
export function fieldVariations({ spec, sentFields, omittedFields }: Outline): readonly Variation[] {
  const respelled = (name: string, spelling: string): Variation => ({
    name: `with query ${name} spelled ${spelling}`,
    beforeSigning: ({ query: { [name]: value = "", ...others } = {}, ...rest }) => ({
      ...rest,
      query: { ...others, [spelling]: sampleOf(value) },
    }),
  });
  return [
    ...sentFields
      .filter((field) => !structuralHeaders.test(field.replace("header ", "")))
      .map((field) => ({ name: `without ${field}`, changes: { [field]: "left out" } })),
    ...omittedFields.map((field) => ({ name: `with ${field}`, changes: { [field]: "once" } })),
    ...Object.keys(spec.query ?? {}).flatMap((name) =>
      [capitalised(name), name.toLowerCase()].filter((each) => each !== name).map((each) => respelled(name, each)),
    ),
  ];
}

/** These carry the credentials or frame the body, so another value would make the request invalid. */
const structuralHeaders = /^(?:authorization|host|content-length|transfer-encoding|x-amz-(?:date|content-sha256))$/;

const s3Parameters = Object.entries<Pairs[string]>({
  ...Object.fromEntries(
    fieldsInSource().flatMap((field) =>
      field.startsWith("query ") ? [[field.replace("query ", ""), "1"] as const] : [],
    ),
  ),
  versionId: "null",
  "encoding-type": "url",
  "response-content-type": "text/plain",
});

/** Each parameter and header that belongs to another operation of the same protocol. */
export function foreignVariations(
  { spec }: Outline,
  documented: ReadonlyMap<string, DocumentedRoute>,
): readonly Variation[] {
  const protocol = protocolOf(spec);
  const known =
    protocol === "s3" ? s3Parameters : [...documented.values()].flatMap(({ query }) => Object.entries(query));
  const parameters = new Map(known.filter(([name]) => spec.query?.[name] === undefined));
  const ofOtherProtocol = protocol === "s3" ? /^(?:tus|upload)-/ : /amz-|minio-/;
  const headers = Object.entries({ ...headerSamples, "x-amz-unknown": "1" }).filter(
    ([name]) => !structuralHeaders.test(name) && !ofOtherProtocol.test(name),
  );
  // SDKs move headers into the query of a link.
  const moved = canPresign(spec) ? headers.filter(([name]) => /^(?:x-amz-|content-|cache-)/.test(name)) : [];
  return [
    ...Array.from(parameters, ([name, value]) => withQuery(name, sampleOf(value))),
    ...headers.filter(([name]) => spec.headers?.[name] === undefined).map(([name, value]) => withHeader(name, value)),
    ...moved.map(([name, value]) => presigned(withQuery(name, value))),
  ];
}
