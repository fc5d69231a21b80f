import assert from "node:assert/strict";
import { test } from "node:test";
import express, { type Request } from "express";
import { hasUnknownSender, UntrustedProxies } from "../../../node/api/admission/untrusted-proxies.ts";

test("Proxies: each one of a chain is reported until it is trusted", () => {
  const reportedWith = (...trusted: string[]) => {
    const request: Request = Object.create(express().set("trust proxy", trusted).request, {
      headers: { value: { "x-forwarded-for": "192.0.2.1, 10.0.0.2" } },
      socket: { value: { remoteAddress: "10.0.0.1" } },
    });
    const proxies = new UntrustedProxies({ monotonicMs: () => 0 });
    if (hasUnknownSender(request)) proxies.note(request);
    return proxies.latest?.address;
  };
  assert.equal(reportedWith(), "10.0.0.1");
  assert.equal(reportedWith("10.0.0.1"), "10.0.0.2");
  assert.equal(reportedWith("10.0.0.1", "10.0.0.2"), undefined);
});
