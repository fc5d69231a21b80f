/** Renders the OpenAPI document as the HTML reference page served at `/docs`. */

import { escapeHtml, pageLayout } from "../../pages/plain-page.ts";
import type { ApiDocument, Content, Operation, Parameter, ResponseSpec, Schema } from "./document-types.ts";

/** One method of one path. */
interface Entry {
  readonly method: string;
  readonly path: string;
  readonly operation: Operation;
}

export function docsPage(document: ApiDocument): string {
  const entries = Object.entries(document.paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]): Entry => ({ method: method.toUpperCase(), path, operation })),
  );
  const groups = document.tags.map((tag) => ({
    ...tag,
    id: tag.name.toLowerCase(),
    entries: entries.filter(({ operation }) => operation.tags.includes(tag.name)),
  }));
  const schemas = Object.entries(document.components.schemas);
  const contents = [
    ...groups.map(({ id, name, entries: groupEntries }) => groupLink(id, name) + groupEntries.map(entryLink).join("")),
    groupLink("schemas", "Schemas") + schemas.map(([name]) => `<a href="#${name}">${name}</a>`).join(""),
  ];
  const reference = [
    ...groups.map(
      ({ id, name, description, entries: groupEntries }) =>
        `<section><h2 id="${id}">${name}</h2><p>${renderText(description)}</p>${groupEntries.map(renderEntry).join("")}</section>`,
    ),
    `<section><h2 id="schemas">Schemas</h2>${schemas
      .map(
        ([name, schema]) =>
          `<section class="entry" id="${name}"><h3><a href="#${name}"><code>${name}</code></a></h3>${
            schema.description === undefined ? "" : `<p>${renderText(schema.description)}</p>`
          }${valuesTable(membersOf(schema))}</section>`,
      )
      .join("")}</section>`,
  ];
  return pageLayout(
    "API",
    `<div class="docs"><nav class="contents" aria-label="Contents">${contents.join("")}</nav>
<main class="reference"><h1>The API of this node</h1><p>${renderText(document.info.description ?? "")}</p>${firstSteps}${reference.join("\n")}</main></div>`,
  );
}

const firstSteps = `<p>Any node can serve any request. This example registers a client, deposits a file with two replicas, and reads it back:</p>
<pre tabindex="0">curl -X POST $NODE/v1/clients
curl -u $CLIENT:$SECRET -T cat.jpg -H 'Deposito-Replicas: 2' $NODE/v1/files/photos/cat.jpg
curl -u $CLIENT:$SECRET $NODE/v1/files/photos/cat.jpg -o cat-again.jpg</pre>
<p>Every error response is a <a href="#Problem">problem document</a>, whose <code>type</code> links to <a href="/problems">a page that explains what to do</a>. A machine-readable version of this reference is at <a href="/openapi.json"><code>/openapi.json</code></a>.</p>`;

function groupLink(id: string, name: string): string {
  return `<a class="group" href="#${id}">${name}</a>`;
}

function entryLink({ method, path, operation }: Entry): string {
  return `<a href="#${operation.operationId}"><code>${method} ${escapeHtml(path)}</code></a>`;
}

function renderEntry({ method, path, operation }: Entry): string {
  const { operationId, summary, security, parameters = [], requestBody, responses } = operation;
  const responseEntries = Object.entries(responses);
  const isProblem = ([, { description }]: (typeof responseEntries)[number]) => problemCode.test(description);
  return `<section class="entry" id="${operationId}">
<h3><a href="#${operationId}"><code><span class="method">${method}</span>${escapeHtml(path)}</code></a></h3>
<p>${renderText(summary)}. <span class="dim">${describeAccess(security)}</span></p>
${["path", "query", "header"].map((location) => renderParameters(location, parameters)).join("")}
${requestBody === undefined ? "" : `<h4>Body</h4><p>${renderContent(requestBody.content)}</p>`}
<h4>Responses</h4><dl>${responseEntries
    .filter((response) => !isProblem(response))
    .map(([status, response]) => `<dt>${status}</dt><dd>${renderResponse(response)}</dd>`)
    .join("")}</dl>
<p class="refusals">${responseEntries.filter(isProblem).map(renderProblemLinks).join("")}</p>
</section>`;
}

/** Matches the description of an error response, which starts with a problem code. */
const problemCode = /^`[a-z-]+`: /;

function describeAccess(security: Operation["security"]): string {
  const roles = security.flatMap((scheme) => Object.keys(scheme)).map((name) => `${name}s`);
  return roles.length === 0 ? "For everybody." : `For ${roles.join(" and ")}.`;
}

const locationTitles: Readonly<Record<string, string>> = {
  path: "In the path",
  query: "Query",
  header: "Header fields",
};

function renderParameters(location: string, parameters: readonly Parameter[]): string {
  const matching = parameters.filter((parameter) => parameter.in === location);
  if (matching.length === 0) return "";
  const rows = matching.map(({ name, schema, required }) => ({ name, schema, isRequired: required === true }));
  return `<h4>${locationTitles[location]}</h4>${valuesTable(rows)}`;
}

function renderContent(content: Content): string {
  return Object.entries(content)
    .map(([type, { schema }]) => `${renderType(schema)} <span class="dim">as</span> <code>${escapeHtml(type)}</code>`)
    .join("<br>");
}

function renderResponse({ description, content, headers = {} }: ResponseSpec): string {
  const fields = Object.entries(headers).map(([name, { schema }]) => ({ name, schema, isRequired: true }));
  const body = content === undefined ? "" : `<br>${renderContent(content)}`;
  return `${renderText(description)}${body}${valuesTable(fields)}`;
}

/** Links to the page of each problem that has this status. */
function renderProblemLinks([status, { description }]: readonly [string, ResponseSpec]): string {
  return Array.from(
    description.matchAll(/^`([a-z-]+)`/gm),
    ([, code]) => `<a href="/problems/${code}">${status} ${code}</a> `,
  ).join("");
}

/** One parameter, header or field in a table. */
interface Row {
  readonly name: string;
  readonly schema: Schema;
  readonly isRequired: boolean;
}

/** Escapes text and renders spans in backticks as code. */
export function renderText(text: string): string {
  return escapeHtml(text).replaceAll(/`([^`]+)`/g, "<code>$1</code>");
}

/** Renders a table of names, types and descriptions, or nothing if there are no rows. */
export function valuesTable(rows: readonly Row[]): string {
  if (rows.length === 0) return "";
  const lines = rows.map(
    ({ name, schema, isRequired }) =>
      `<tr><td><code>${escapeHtml(name)}</code></td><td>${renderType(schema)}${isRequired ? "" : ' <span class="dim">optional</span>'}</td><td>${renderDescription(schema)}</td></tr>`,
  );
  return `<table><thead><tr><th>Name</th><th>Type</th><th>Meaning</th></tr></thead><tbody>${lines.join("")}</tbody></table>`;
}

/** Lists every field of an object. Nested fields are named by their path, such as `nodes[].api.port`. */
export function membersOf(schema: Schema, path = ""): readonly Row[] {
  const { properties = {}, required = [] } = schema;
  return Object.entries(properties).flatMap(([key, member]) => {
    const name = `${path}${key}`;
    const row = { name, schema: member, isRequired: required.includes(key) };
    if (member.items?.properties !== undefined) return [row, ...membersOf(member.items, `${name}[].`)];
    return [row, ...membersOf(member, `${name}.`)];
  });
}

/** Renders a type in words, or as a link if it is a named schema. */
export function renderType(schema: Schema): string {
  const name = schema.$ref?.split("/").at(-1);
  if (name !== undefined) return `<a href="#${name}">${name}</a>`;
  if (schema.enum !== undefined) return schema.enum.map(literal).join(", ");
  if (schema.const !== undefined) return literal(schema.const);
  const types = [schema.type ?? "anything"].flat();
  return types.map((type) => renderSingleType(type, schema)).join(" or ");
}

function renderSingleType(type: string, { items, format, minimum, maximum }: Schema): string {
  if (type === "array") return items?.type === "object" ? "list of objects" : `list of ${renderType(items ?? {})}`;
  if (type === "string") return format === "binary" ? "bytes" : escapeHtml(format ?? "text");
  if (type !== "integer" && type !== "number") return escapeHtml(type);
  const typeName = type === "integer" ? "integer" : "number";
  const from = minimum === undefined || minimum === Number.MIN_SAFE_INTEGER ? "" : ` from ${minimum}`;
  return `${typeName}${from}${maximum === undefined || maximum === Number.MAX_SAFE_INTEGER ? "" : ` to ${maximum}`}`;
}

function renderDescription({ description, pattern, example, default: defaultValue }: Schema): string {
  const parts = [
    description === undefined ? "" : renderText(description),
    pattern === undefined ? "" : `Matches <code>${escapeHtml(pattern)}</code>`,
    defaultValue === undefined || defaultValue === "" ? "" : `${literal(defaultValue)} by default`,
    example === undefined ? "" : `<span class="dim">such as</span> ${literal(example)}`,
  ];
  return parts.filter((part) => part !== "").join("<br>");
}

function literal(value: unknown): string {
  if (value === "") return "nothing";
  return `<code>${escapeHtml(typeof value === "string" ? value : JSON.stringify(value))}</code>`;
}
