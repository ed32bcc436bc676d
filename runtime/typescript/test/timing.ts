/** The real times of the tests. On a slow machine, MESH_TEST_TIME_FACTOR lengthens their waits and leases. */
import assert from "node:assert/strict";

const FACTOR = Number(process.env.MESH_TEST_TIME_FACTOR || 1);
assert(FACTOR >= 1 && FACTOR < Infinity, `MESH_TEST_TIME_FACTOR is ${process.env.MESH_TEST_TIME_FACTOR}; set it to a number of at least 1`);

export const scaled = (millis: number): number => Math.round(millis * FACTOR);

/** For a wait that only a failing test uses up. */
export const PATIENCE_MILLIS = scaled(60_000);

/** Returns how many cases a test draws. MESH_SIM_FACTOR multiplies that number. */
export const seedCount = (usual: number): number => usual * Number(process.env.MESH_SIM_FACTOR || 1);
