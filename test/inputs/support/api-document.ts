/** Reads the query parameters, headers and body fields of each route from the node's OpenAPI document. */

import { optionalHeaders } from "../requests/headers.ts";
import type { Account } from "./account.ts";
import { optional, type Pairs } from "./fields.ts";

interface Schema {
  readonly $ref?: string;
  readonly example?: string;
  readonly enum?: readonly string[];
  readonly type?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
}

interface Operation {
  readonly parameters?: readonly { readonly name: string; readonly in: string; readonly schema: Schema }[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema: Schema }>> };
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

/** The inputs of a route according to the OpenAPI document. */
export interface DocumentedRoute {
  readonly query: Pairs;
  readonly headers: Pairs;
  /** Named as in `Fields`. */
  readonly bodyFields: readonly string[];
}

/** Returns the routes, keyed by method and path. */
export async function documentedRoutes(account: Account): Promise<ReadonlyMap<string, DocumentedRoute>> {
  const { paths, components } = JSON.parse((await account.setUp({ route: "GET /openapi.json" })).body) as Document;
  const fieldsOf = (name: string, schema: Schema | undefined): readonly string[] => {
    if (schema === undefined) return [];
    const { $ref = "", properties = {}, items, anyOf = [], oneOf = [] } = schema;
    return [
      name,
      ...[components.schemas[$ref.split("/").at(-1) ?? ""], ...anyOf, ...oneOf].flatMap((each) => fieldsOf(name, each)),
      ...Object.entries(properties).flatMap(([key, each]) => fieldsOf(`${name}.${key}`, each)),
      ...fieldsOf(`${name}.0`, items),
    ];
  };
  const routes = new Map<string, DocumentedRoute>();
  for (const [path, operations] of Object.entries(paths))
    for (const [method, { parameters = [], requestBody }] of Object.entries(operations)) {
      const parametersIn = (location: string) => parameters.filter((parameter) => parameter.in === location);
      routes.set(`${method.toUpperCase()} ${path}`, {
        query: Object.fromEntries(parametersIn("query").map(({ name, schema }) => [name, optional(sampleOf(schema))])),
        headers: optionalHeaders(parametersIn("header").map(({ name }) => name.toLowerCase())),
        bodyFields: fieldsOf("body", requestBody?.content["application/json"]?.schema),
      });
    }
  return routes;
}

function sampleOf(schema: Schema): string {
  return schema.example ?? (schema.type === "boolean" ? "true" : (schema.enum?.at(-1) ?? "1"));
}
