/** The list of node URLs that a `Connection` fails over between. Tracks the current node and the unresponsive ones. */

/** For this long, an unresponsive node is used only if there is no alternative. */
const avoidMs = 60_000;

/** Any node can serve any request, so one endpoint is used until it fails, and then the next. */
export class Endpoints {
  readonly all: readonly string[];
  /** For each unresponsive endpoint, the time until which it is avoided. */
  readonly #avoidUntil = new Map<string, number>();
  readonly #responded = new Set<string>();
  #current = 0;

  /** @throws {TypeError} if the list is empty or an entry is not an http(s) URL. */
  constructor(urls: readonly string[]) {
    if (!Array.isArray(urls) || urls.length === 0)
      throw new TypeError(`endpoints: must be a list of at least one node URL, such as ["http://127.0.0.1:4001"]`);
    this.all = [...new Set(urls.map(toBaseUrl))];
  }

  get current(): string {
    return this.all[this.#current] ?? "";
  }

  /** Moves on to the next endpoint after a failure, unless another request has already done so. */
  switchFrom(endpoint: string): void {
    if (endpoint !== this.current) return;
    const after = this.all.map((_, step) => (this.#current + 1 + step) % this.all.length);
    this.#current = after.find((index) => !this.#isUnresponsive(this.all[index] ?? "")) ?? after[0] ?? 0;
  }

  markUnresponsive(endpoint: string): void {
    this.#avoidUntil.set(endpoint, performance.now() + avoidMs);
  }

  markResponsive(endpoint: string): void {
    this.#avoidUntil.delete(endpoint);
    this.#responded.add(endpoint);
  }

  /** Whether the endpoint has ever responded. */
  hasResponded(endpoint: string): boolean {
    return this.#responded.has(endpoint);
  }

  /** Whether any other endpoint is not marked unresponsive. */
  hasOther(endpoint: string): boolean {
    return this.all.some((candidate) => candidate !== endpoint && !this.#isUnresponsive(candidate));
  }

  #isUnresponsive(endpoint: string): boolean {
    return (this.#avoidUntil.get(endpoint) ?? 0) > performance.now();
  }
}

function toBaseUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol))
    throw new TypeError(`endpoints: ${text} is not a URL that begins with http:// or https://`);
  return `${url.origin}${url.pathname.replace(/(?<!\/)\/+$/, "")}`;
}
