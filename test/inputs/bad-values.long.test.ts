import assert from "node:assert/strict";
import { test } from "node:test";
import { examples } from "../support/long-form.ts";
import { seededRandom } from "../support/seeded-random.ts";
import { testSeed } from "../support/test-seed.ts";
import { scenarios } from "./requests/all.ts";
import { webdavScenarios } from "./requests/webdav.ts";
import { Account } from "./support/account.ts";
import { documentedRoutes } from "./support/api-document.ts";
import { chooseCases } from "./support/cases.ts";
import { headerIn } from "./support/raw-exchange.ts";
import { type Case, RequestUnderTest } from "./support/request-under-test.ts";
import { elementsInSource, fieldsInSource, s3Operations } from "./support/source-names.ts";
import { maxStallMs, WatchedNode } from "./support/watched-node.ts";

const { DEPOSITO_TEST_CASE: oneCase, DEPOSITO_TEST_FIELDS: pattern } = process.env;
const counts =
  pattern === undefined
    ? { perField: examples(0, 3), pattern: /./, perKey: examples(1, 3) }
    : { perField: Number.POSITIVE_INFINITY, pattern: new RegExp(pattern), perKey: 0 };

function casesOf(subjects: readonly RequestUnderTest[]): ReadonlyMap<RequestUnderTest, readonly Case[]> {
  if (oneCase === undefined) return chooseCases(subjects, counts, seededRandom(testSeed));
  const one = JSON.parse(oneCase) as Case;
  return new Map(subjects.filter(({ name }) => name === one.request).map((each) => [each, [one]]));
}

test("Inputs: no bad value in any field, with any key, makes a node exit, fail or stall", async (t) => {
  const node = await WatchedNode.start(t);

  await t.test("a stall is measured in CPU time", async () => {
    const ms = maxStallMs + 100;
    assert.match((await node.check({ type: "compute", ms })).faults.join(), /^stalled for \d+ ms$/);
    assert.deepEqual((await node.check({ type: "sleep", ms })).faults, []);
  });

  const documented = await documentedRoutes(await Account.create(node));
  const { response: capabilities } = await (await Account.create(node)).send({ route: "OPTIONS /dav/" }, "anonymous");
  const webdav = String(headerIn(capabilities, "allow"))
    .split(", ")
    .map((method) => `${method} /dav/{name}`);
  const subjects: RequestUnderTest[] = [];
  await t.test("each valid request succeeds, and there is a sample for each header that the node reads", async () => {
    const failures: string[] = [];
    for (const scenario of [...scenarios, ...webdavScenarios])
      await RequestUnderTest.discover(node, scenario, documented).then(
        (subject) => subjects.push(subject),
        (error: Error) => failures.push(error.message),
      );
    assert.deepEqual(failures, []);
  });

  const fieldsOf = (some: readonly RequestUnderTest[]) => new Set(some.flatMap(({ fields }) => [...fields.keys()]));
  const ofRoute = (route: string) => subjects.filter((subject) => subject.route === route);

  await t.test("each route, S3 operation and WebDAV method has a valid request", () => {
    const missing = [...documented.keys(), ...s3Operations(), ...webdav].filter((route) => ofRoute(route).length === 0);
    assert.deepEqual(missing, []);
  });

  await t.test(
    "the requests cover each field of the OpenAPI document, and each field that the source reads by name",
    () => {
      const ofBodies = [...documented].flatMap(([route, { bodyFields }]) => {
        const sent = fieldsOf(ofRoute(route));
        return bodyFields.filter((field) => !sent.has(field)).map((field) => `${route}: ${field}`);
      });
      const sent = new Set(Array.from(fieldsOf(subjects), (field) => field.toLowerCase()));
      assert.deepEqual([...ofBodies, ...fieldsInSource().filter((field) => !sent.has(field.toLowerCase()))], []);
    },
  );

  await t.test("the requests cover each element that an XML document may have", () => {
    const sent = new Set(Array.from(fieldsOf(subjects), (field) => field.split(".").at(-1)));
    assert.ok(elementsInSource().includes("CORSRule"));
    assert.deepEqual(
      elementsInSource().filter((element) => !sent.has(element)),
      [],
    );
  });

  for (const [subject, cases] of casesOf(subjects)) {
    if (cases.length === 0) continue;
    await t.test(`${subject.name}: ${cases.length} cases`, async () => {
      const failures: string[] = [];
      for (const one of cases) {
        const failure = await subject.failureOf(one);
        if (failure !== undefined) failures.push(failure);
      }
      if (failures.length > 0) assert.fail([`${failures.length} failed:`, ...failures].join("\n"));
    });
  }
});
