/**
 * A pin holds bytes that a release wrote, and that later releases must still read, write or derive. Many of them
 * contain property names, so renaming or reordering a property changes a format without any type error.
 *
 * The bytes are in `level-N/`, by the level that first pinned them, one `name = value` to a line, where no refactoring
 * tool reaches them. The tests hold the typed values, which such a tool does change. Never edit a pin: keep the stored
 * name in the format's codec instead.
 */
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

const separator = " = ";

export class Pins {
  readonly #values: ReadonlyMap<string, string>;

  constructor(area: string) {
    const cwd = join(import.meta.dirname, "..");
    const files = globSync(`level-*/${area}.txt`, { cwd });
    const lines = files.flatMap((file) => readFileSync(join(cwd, file), "utf8").split(/\r?\n/)).filter(Boolean);
    const pairs = lines.map((line) => line.split(separator));
    this.#values = new Map(pairs.map(([name = "", ...rest]) => [name, rest.join(separator)]));
    assert.equal(this.#values.size, lines.length, `two pins of ${area} have one name`);
  }

  /** The release's text, for a test that only reads it. */
  released(name: string): string {
    return this.#values.get(name) ?? assert.fail(`no pin is named "${name}"`);
  }

  /** Asserts that this build has `written` what the release did, and returns the release's text for the test to read. */
  text(name: string, written: string): string {
    const released = this.#values.get(name);
    assert.equal(written, released, `"${name}" differs from its pin\nwritten:  ${written}\nreleased: ${released}`);
    return written;
  }

  /** Like `text`. The file has the bytes in Base64. */
  bytes(name: string, written: Uint8Array): Buffer {
    return Buffer.from(this.text(name, Buffer.from(written).toString("base64")), "base64");
  }

  /** Like `text`, for a set of stored words. Later releases may add words. */
  words(name: string, known: readonly string[]): void {
    const released = this.released(name).split(" ");
    assert.deepEqual(
      released.filter((word) => !known.includes(word)),
      [],
    );
  }
}
