/**
 * Reads hand-edited files: JSON settings, environment files and PEM files. They must be UTF-8, with any line
 * endings. A reader that is given `bytes` uses them instead of the file.
 */

import { isUtf8 } from "node:buffer";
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
  if (bytes.includes(0)) throw notUtf8Error(path);
  return bytes.toString().replaceAll("\ufeff", "");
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

/** Reads a text file, without its byte-order mark. @throws {DepositoError} `config-invalid` */
export function readTextFile(path: string, bytes: Buffer = readSettingsBytes(path)): string {
  // UTF-16 without a byte-order mark can be valid UTF-8, with a NUL after each letter.
  if (!isUtf8(bytes) || bytes.includes(0)) throw notUtf8Error(path);
  return new TextDecoder().decode(bytes);
}

function notUtf8Error(path: string): DepositoError {
  return new DepositoError("config-invalid", `${path} is not UTF-8 text: save it as UTF-8`);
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
