import { ordinaryTour } from "./sequences/access.ts";
import { fileSequence } from "./sequences/files.ts";
import { testSequence } from "./sequences/test-sequence.ts";

testSequence("0.6.0", "a new store", fileSequence(1));
testSequence("0.6.0", "an upgraded store", ordinaryTour);
