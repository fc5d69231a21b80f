/** Quotes file names for the shell commands that the CLI prints. The console quotes its commands in the same way. */

export { shellQuote, shellQuoteAscii } from "../../client/display/shell-quote.ts";
