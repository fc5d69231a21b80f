/** How long a silent node is asked only if there is no other. */
const avoidMs = 60_000;

/** The addresses of the nodes. Any node takes every request, so one is used until it fails, and then the next. */
export class Endpoints {
  readonly all: readonly string[];
  /** Until when silent ones are avoided. */
  readonly #avoidUntil = new Map<string, number>();
  readonly #responded = new Set<string>();
  #current = 0;

  /** @throws {TypeError} for none, or one that is no http(s) URL. */
  constructor(urls: readonly string[]) {
    if (!Array.isArray(urls) || urls.length === 0)
      throw new TypeError(`endpoints: must be a list with one node's URL at least, such as ["http://127.0.0.1:4001"]`);
    this.all = [...new Set(urls.map(toBaseUrl))];
  }

  get current(): string {
    return this.all[this.#current] ?? "";
  }

  /** Changes to the next one after a failure, unless another request has done so already. */
  switchFrom(endpoint: string): void {
    if (endpoint !== this.current) return;
    const after = this.all.map((_, step) => (this.#current + 1 + step) % this.all.length);
    this.#current = after.find((index) => !this.#isUnresponsive(this.all[index] ?? "")) ?? after[0] ?? 0;
  }

  /** Notes that it does not answer. */
  markUnresponsive(endpoint: string): void {
    this.#avoidUntil.set(endpoint, performance.now() + avoidMs);
  }

  markResponsive(endpoint: string): void {
    this.#avoidUntil.delete(endpoint);
    this.#responded.add(endpoint);
  }

  /** Whether it has ever answered. */
  hasResponded(endpoint: string): boolean {
    return this.#responded.has(endpoint);
  }

  /** Whether there is another one that has not fallen silent. */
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
  return `${url.origin}${url.pathname.replace(/\/+$/, "")}`;
}
