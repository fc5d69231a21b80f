import assert from "node:assert/strict";
import { test } from "node:test";
import { surveyList } from "../../../node/consensus/membership/list-survey.ts";

/** Each word is a machine, its store and its node. The first machine surveys. */
function survey(words: string, isLone = false) {
  const sightings = words.split(" ").map(([machine = "", clusterId = "", node = ""]) => ({
    peer: { host: machine, port: 1 },
    answer: { type: "member", machine, clusterId, node, incarnation: `${clusterId}${node}` } as const,
  }));
  const { alerts, contacts } = surveyList(sightings[0]?.answer ?? assert.fail(), sightings, isLone);
  return [alerts.map(({ code }) => code).join(), contacts.map(({ host }) => host).join()];
}

test("List survey: only nodes of the same store are called, and each other store is reported", () => {
  assert.deepEqual(survey("aX1 bX2 cY1 dZ1"), ["other-store,other-store", "b"]);
});

test("List survey: a node that answers on two machines calls nobody, and nobody calls it", () => {
  assert.deepEqual(survey("aX1 bX1 cX2 dX3"), ["node-duplicated", ""]);
  assert.deepEqual(survey("cX2 aX1 bX1 dX3"), ["node-duplicated", "d"]);
});

test("List survey: two names that lead to one machine are no copy", () => {
  assert.equal(survey("aX1 bX2 bX2")[0], "");
});

test("List survey: the copy of a lone server is another store", () => {
  assert.deepEqual(survey("aX1 bX1", true), ["other-store", ""]);
});
