/**
 * Sends one notification by SMTP.
 *
 *                                    TLS                    certificate
 *   smtps://, or port 465            from the first byte    checked
 *   a login to another machine       STARTTLS, required     checked
 *   any other                        STARTTLS, if it works  not checked (RFC 7435)
 *
 * The last row may send in plain text, so a check there would only refuse the relays that encrypt.
 */

import { isIP } from "node:net";
import { unescape as percentDecode } from "node:querystring";
import { isLoopback } from "../../base/addresses.ts";
import { createTrustContext } from "../../base/outbound/authorities.ts";
import { mailAddresses } from "../../service/notifications/target.ts";
import type { Message } from "./message.ts";

interface MailResult {
  /** Undefined if the mail was accepted. It has none of the server's own words, which may quote the login. */
  readonly failure: string | undefined;
  /** The server's own words. */
  readonly text?: string | undefined;
}

type MailError = Error & Partial<Record<"code" | "command" | "response", string> & { responseCode: number }>;

/** Never rejects. */
export async function sendMail(url: URL, { title, text, isTest }: Message, timeoutMs: number): Promise<MailResult> {
  const host = url.hostname.replace(/^\[|\]$/g, "");
  const secure = url.protocol === "smtps:" || url.port === "465";
  const hasLogin = url.username !== "";
  // Nodemailer asks the name server for any other form, such as 127.1 or 127.0.0.999.
  const isLocal = host === "localhost" || (isIP(host) !== 0 && isLoopback(host));
  const isStrict = secure || (hasLogin && !isLocal);
  const send = async (address: string, ignoreTLS: boolean): Promise<MailResult> => {
    const { createTransport } = await import("nodemailer");
    const transport = createTransport({
      host: address,
      port: Number(url.port) || (secure ? 465 : 587),
      secure,
      ignoreTLS,
      requireTLS: isStrict,
      tls: isStrict ? { secureContext: createTrustContext() } : { rejectUnauthorized: false },
      ...(hasLogin && { auth: { user: percentDecode(url.username), pass: percentDecode(url.password) } }),
      dnsTimeout: timeoutMs,
      connectionTimeout: timeoutMs,
      greetingTimeout: timeoutMs,
      socketTimeout: timeoutMs,
    });
    const headers = { "Auto-Submitted": "auto-generated" };
    const sent = await transport.sendMail({ ...mailAddresses(url), subject: title, text, headers });
    // Only a test fails for this: each new attempt at a message would reach the other recipients again.
    if (!isTest || sent.rejected.length === 0) return { failure: undefined };
    const failure = `the mail server refused ${sent.rejected.length} of the recipients`;
    return { failure, text: sent.rejectedErrors?.[0]?.response };
  };
  const sendTo = (address: string): Promise<MailResult> =>
    send(address, false).catch((error: MailError) =>
      !isStrict && isTlsFailure(error) ? send(address, true) : Promise.reject(error),
    );
  const sending = host === "localhost" && !isStrict ? onLoopback(sendTo) : sendTo(host);
  return await sending.catch((error: MailError) => ({
    failure: failureOf(error) + adviceFor(error, url),
    text: error.response,
  }));
}

/** Nodemailer asks the name server even for `localhost`, whose answer could send the password to another machine. */
async function onLoopback(sendTo: (address: string) => Promise<MailResult>): Promise<MailResult> {
  return await sendTo("127.0.0.1").catch((first: MailError) => {
    if (!first.message.includes("ECONNREFUSED")) throw first;
    return sendTo("::1").catch((second: MailError) => Promise.reject(second.response === undefined ? first : second));
  });
}

function isTlsFailure({ code, message }: MailError): boolean {
  return code === "ETLS" || /SSL routines|before secure TLS connection/.test(message);
}

function failureOf({ message, response, responseCode, command }: MailError): string {
  // Node's advice to use the system's authorities is wrong here: they are trusted already.
  if (response === undefined) return `the mail was not sent: ${message.replace(/; if the root CA .*/, "")}`;
  return `the mail server answered ${command} with ${responseCode ?? "something other than SMTP"}`;
}

function adviceFor({ code, command, message, response, responseCode = 0 }: MailError, url: URL): string {
  const hasLogin = url.username !== "";
  // Microsoft 365 has codes of its own for an account that may not send with a password.
  if (code === "EAUTH" && /\b5\.7\.(139|30)\b/.test(response ?? ""))
    return ": Microsoft 365 takes no password for SMTP from this account, so use a relay or another provider";
  if (code === "EAUTH" && responseCode >= 500)
    return ": check the user and the password. Gmail, and most accounts with two-step sign-in, need an app password";
  if (command === "STARTTLS" && response !== undefined) return ": a password goes to another machine only over TLS";
  if (responseCode === 530 && !hasLogin) return ": it may need a login, as in smtp://USER:PASSWORD@HOST";
  if (response !== undefined)
    return command === "RCPT TO" && !hasLogin
      ? ": check the address, and that the server relays for this machine without a login"
      : "";
  if (/self-signed|unable to (verify|get)/.test(message))
    return ". Name its authority in NODE_EXTRA_CA_CERTS, or use smtp:// without a login";
  if (message.includes("ECONNREFUSED") && url.protocol === "smtp:" && url.port === "")
    return ". A relay often listens only on port 25: write smtp://HOST:25";
  return "";
}
