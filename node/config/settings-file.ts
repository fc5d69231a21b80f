/**
 * Reads hand-edited files: JSON settings, environment files and PEM files. Accepts the encodings and line endings that
 * common editors produce, and otherwise fails with the cause. A reader that is given `bytes` uses them instead of the file.
 */

import { existsSync, readFileSync } from "node:fs";
import { parseEnv } from "node:util";
import { DepositoError } from "../base/errors.ts";
import { atSyntaxError, isBadTokenMessage } from "../base/json.ts";
import { lineAt, type RepeatListener, repeatedFields, repeatedVariables } from "./repeated-settings.ts";

/**
 * Reads a JSON file. Allows comments, trailing commas and Unicode whitespace.
 * @throws {DepositoError} `config-invalid`
 */
export function readJsonFile(path: string, onRepeat?: RepeatListener, bytes?: Buffer): unknown {
  const text = readTextFile(path, bytes);
  const json = toStrictJson(text);
  try {
    const value: unknown = JSON.parse(json);
    if (onRepeat !== undefined) for (const repeat of repeatedFields(path, json)) onRepeat(repeat);
    return value;
  } catch (error) {
    const { message } = error as Error;
    const fault = isBadTokenMessage(message) ? `unexpected text${atSyntaxError(json)}` : message;
    const reason = text.trim() === "" ? "it is empty" : fault;
    throw new DepositoError("config-invalid", `${path} is not JSON: ${reason}`);
  }
}

/** Reads `NAME=value` lines, as `node --env-file` does. @throws {DepositoError} `config-invalid` */
export function readEnvironmentFile(path: string, onRepeat?: RepeatListener, bytes?: Buffer): NodeJS.Dict<string> {
  const lines = readTextFile(path, bytes).split(/\r\n?|\n/);
  const badLine = lines.findIndex((line) => unquotedHash.test(line));
  if (badLine >= 0)
    throw new DepositoError(
      "config-invalid",
      `${path}, line ${badLine + 1}: a value that contains # must be in quotes`,
    );
  const text = lines.join("\n");
  const assignments = text.matchAll(assignment).map(({ 1: name = "", index }) => ({ name, line: lineAt(text, index) }));
  for (const repeat of repeatedVariables(path, assignments)) onRepeat?.(repeat);
  return parseEnv(text);
}

/** Captures the name of a variable. Consumes a quoted value, which may span lines. */
const assignment = /^[ \t]*(?:export +)?(\w+)[ \t]*=[ \t]*(?:"[^"]*"|'[^']*'|`[^`]*`)?/gm;

/**
 * Matches an unquoted `#` inside a word. Node starts a comment there, but shells and systemd keep it in the value, so
 * two nodes could read different secrets.
 */
const unquotedHash = /^[^#=]+=\s*[^\s#'"`](?:[^#]*[^\s#])?#/;

/**
 * Reads a PEM file and strips all byte-order marks, because each file concatenated into a chain may have had one. Text
 * between the blocks may be in any encoding.
 * @throws {DepositoError} `config-invalid`
 */
export function readPemFile(path: string): string {
  const bytes = readSettingsBytes(path);
  return new TextDecoder(detectEncoding(bytes)).decode(bytes).replaceAll("\ufeff", "");
}

/** @throws {DepositoError} `config-invalid` */
function readSettingsBytes(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new DepositoError("config-invalid", `cannot read ${path}: ${(error as Error).message}`, { cause: error });
  }
}

export function fileExists(path: string): boolean {
  return existsSync(path);
}

/** Reads a text file in UTF-8 or UTF-16, without its byte-order mark. @throws {DepositoError} `config-invalid` */
export function readTextFile(path: string, bytes: Buffer = readSettingsBytes(path)): string {
  const encoding = detectEncoding(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (error) {
    const where = `${path}, line ${firstInvalidLine(bytes)}`;
    const cause = encoding === "utf-8" ? "is in an old code page, such as Windows-1252" : `is damaged ${encoding}`;
    throw new DepositoError("config-invalid", `${where}: the text ${cause}; save the file as UTF-8`, { cause: error });
  }
}

/** Detects the encoding from the byte-order mark, or from the zero bytes of ASCII characters in UTF-16. */
function detectEncoding([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return "utf-16le";
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return "utf-16be";
  return "utf-8";
}

/** Returns the number of the first line that is not valid UTF-8. */
function firstInvalidLine(bytes: Buffer): number {
  const text = bytes.toString("utf8");
  return lineAt(text, text.indexOf("\ufffd"));
}

/** Replaces comments, Unicode whitespace and trailing commas with spaces, so that parse errors keep their positions. */
function toStrictJson(text: string): string {
  const uncommented = blankOut(text, /\/\/[^\r\n]*|\/\*[^]*?\*\/|[^\S \t\r\n]/);
  return blankOut(uncommented, /,(?=\s*[}\]])/);
}

/** Replaces matches of `pattern` outside string literals with spaces. */
function blankOut(text: string, pattern: RegExp): string {
  const stringOrPattern = new RegExp(`("(?:[^"\\\\]|\\\\.)*")|${pattern.source}`, "g");
  return text.replaceAll(
    stringOrPattern,
    (found, string: string | undefined) => string ?? found.replaceAll(/[^\r\n]/g, " "),
  );
}

export function fileSecrets(path: string | undefined, onRepeat?: RepeatListener): NodeJS.Dict<string> {
  return path === undefined ? {} : readEnvironmentFile(path, onRepeat);
}

/** The environment, over the variables of a file for `--secrets`. */
export function environmentWith(secretsFile: string | undefined, onRepeat?: RepeatListener): NodeJS.ProcessEnv {
  return { ...fileSecrets(secretsFile, onRepeat), ...process.env };
}
