/** Shortens a receiver's answer to one line of ASCII. The receiver may echo the target's secret, also encoded or cut. */

import { unescape as percentDecode } from "node:querystring";

const maxLength = 200;
const maxReadLength = 2048;
/** A word that shares so many letters and digits in a row with a secret is hidden. */
const sharedLength = 6;
/** The services' own parts of a path, which their answers use as ordinary words. */
const publicSegments = /^(api|hooks|message|push|services|webhooks)$/;
const escapes = /%[\da-f]{2}|\\u[\da-f]{4}|\\[nrt]|&#?\w+;/gi;

/** Replaces with `***` each word of `answer` that has a part of the login, path or query of `url`. */
export function quoteAnswer(answer: string, url: URL): string {
  const secrets = secretsOf(url);
  const runs = secrets.flatMap(runsOf);
  const pieces = [...new Set(runs.flatMap(piecesOf))];
  const symbols = secrets.filter((secret) => runsOf(secret).length === 0);
  // Almost every word contains a piece of one or two letters, so a short piece must match whole.
  const isShared = (run: string): boolean =>
    pieces.some((piece) => (piece.length < 4 ? run === piece : run.includes(piece)));
  const isSecret = (word: string): boolean =>
    runsOf(word).some(isShared) || symbols.some((secret) => percentDecode(word).includes(secret));
  const line = answer
    .slice(0, maxReadLength)
    .replaceAll(/[^\s"]+/g, (word) => (isSecret(word) ? "***" : word))
    .replaceAll(/\s+/g, " ")
    .replaceAll(/[^ -~]/g, "?")
    .trim();
  return line.length > maxLength ? `${line.slice(0, maxLength)}...` : line;
}

function secretsOf({ protocol, username, password, pathname, search }: URL): readonly string[] {
  const [user, pass] = [percentDecode(username), percentDecode(password)];
  // As HTTP's Basic and SMTP's PLAIN and LOGIN send them.
  const logins = user + pass === "" ? [] : [`${user}:${pass}`, `\0${user}\0${pass}`, user, pass];
  // The query of a mail target has only the addresses, which a refusal names.
  const values = protocol.startsWith("smtp")
    ? []
    : search.split(/[?&]/).map((field) => field.replace(/^[^=]*=(?=[^=])/, ""));
  const parts = [username, password, ...pathname.split("/").filter((each) => !publicSegments.test(each)), ...values];
  return [
    ...parts.flatMap((part) => [part, percentDecode(part)]),
    ...logins.map((login) => Buffer.from(login).toString("base64")),
  ].filter((secret) => secret !== "");
}

/** The runs of letters and digits, which are the same in a URL, in JSON and in HTML. */
function runsOf(text: string): readonly string[] {
  return (
    text
      .replaceAll(escapes, " ")
      .toLowerCase()
      .match(/[a-z\d]+/g) ?? []
  );
}

function piecesOf(run: string): readonly string[] {
  return Array.from({ length: Math.max(1, run.length - sharedLength + 1) }, (_, at) =>
    run.slice(at, at + sharedLength),
  );
}
