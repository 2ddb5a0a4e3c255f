// The clock and the random numbers, which are the same on every host: see WasiCalls and SplitMix of the native client.

import { int64s, utf8 } from "../bytes.js";
import { EVENTTYPE_CLOCK, SUBCLOCKFLAGS_SUBSCRIPTION_CLOCK_ABSTIME } from "../../vendor/wasi/wasi_defs.js";

const YEAR_2000 = BigInt(Date.UTC(2000, 0, 1)) * 1_000_000n;
const MICROSECOND = 1000n;
const GOLDEN = 0x9e3779b97f4a7c15n;

const later = (one, other) => one > other ? one : other;
const uint64 = value => BigInt.asUintN(64, value);

/** The clock advances by a microsecond with each read, and by what the module sleeps. */
export function clockCalls(memory, offset) {
  let now = YEAR_2000 + BigInt(offset);
  const advance = nanoseconds => { now = BigInt.asIntN(64, now + nanoseconds); };

  function sleep(subscription) {
    const time = memory.view.getBigInt64(subscription + 24, true);
    if (memory.view.getUint16(subscription + 40, true) & SUBCLOCKFLAGS_SUBSCRIPTION_CLOCK_ABSTIME) now = later(now, time);
    else advance(later(0n, time));
  }

  return {
    clock_res_get: (_clock, result) => memory.setInt64(result, MICROSECOND),
    clock_time_get(_clock, _precision, result) {
      advance(MICROSECOND);
      memory.setInt64(result, now);
    },
    // Each subscription gets its event at once.
    poll_oneoff(subscriptions, events, count, result) {
      for (let index = 0; index < count; index++) {
        const subscription = subscriptions + 48 * index;
        const type = memory.view.getUint8(subscription + 8);
        if (type === EVENTTYPE_CLOCK) sleep(subscription);
        const event = memory.bytes(events + 32 * index, 32).fill(0);
        event.set(memory.bytes(subscription, 8));
        event[10] = type;
      }
      memory.setInt32(result, count);
    },
  };
}

function mix(state) {
  const first = uint64((state ^ (state >> 30n)) * 0xbf58476d1ce4e5b9n);
  const second = uint64((first ^ (first >> 27n)) * 0x94d049bb133111ebn);
  return second ^ (second >> 31n);
}

/** SplitMix64, seeded from the unit's name. */
export async function randomCalls(memory, unitName) {
  const seed = new DataView(await crypto.subtle.digest("SHA-256", utf8(unitName))).getBigUint64(0, true);
  let state = mix(uint64(seed + GOLDEN)) ^ mix(1n);
  return {
    random_get(address, length) {
      const bytes = memory.bytes(address, length);
      for (let at = 0; at < length; at += 8) {
        state = uint64(state + GOLDEN);
        bytes.set(int64s(mix(state)).subarray(0, length - at), at);
      }
    },
  };
}
