import { lastRelease } from "./builds.ts";
import { ordinaryTour } from "./sequences/access.ts";
import { fileSequence } from "./sequences/files.ts";
import { testSequence } from "./sequences/test-sequence.ts";

testSequence(lastRelease, "a new store", await fileSequence(1));
testSequence(lastRelease, "an upgraded store", ordinaryTour);
