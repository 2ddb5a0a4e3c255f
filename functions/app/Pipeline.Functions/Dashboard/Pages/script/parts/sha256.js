// SHA-256 of a file piece by piece: what browsers have for it wants the whole file in memory.

const PIECE = 1 << 20;

// The constants are the first bits of the fractions of roots of primes; `| 0` leaves those.
const primes = [];
for (let n = 2; primes.length < 64; n++) if (primes.every(prime => n % prime)) primes.push(n);
const bits = root => root * 2 ** 32 | 0;
const K = Int32Array.from(primes, prime => bits(Math.cbrt(prime)));

const turn = (x, by) => x >>> by | x << 32 - by;

const add = (state, w, view, at) => {
  for (let i = 0; i < 16; i++) w[i] = view.getInt32(at + 4 * i);
  for (let i = 16; i < 64; i++) {
    const x = w[i - 15], y = w[i - 2];
    w[i] = w[i - 16] + w[i - 7] + (turn(x, 7) ^ turn(x, 18) ^ x >>> 3) + (turn(y, 17) ^ turn(y, 19) ^ y >>> 10);
  }
  let [a, b, c, d, e, f, g, h] = state;
  for (let i = 0; i < 64; i++) {
    const one = h + (turn(e, 6) ^ turn(e, 11) ^ turn(e, 25)) + (e & f ^ ~e & g) + K[i] + w[i] | 0;
    const two = (turn(a, 2) ^ turn(a, 13) ^ turn(a, 22)) + (a & b ^ a & c ^ b & c) | 0;
    h = g; g = f; f = e; e = d + one | 0;
    d = c; c = b; b = a; a = one + two | 0;
  }
  [a, b, c, d, e, f, g, h].forEach((value, i) => state[i] += value);
};

/** The checksum in hexadecimal digits. */
export const sha256 = async file => {
  const state = Int32Array.from(primes.slice(0, 8), prime => bits(Math.sqrt(prime))), w = new Int32Array(64);
  for (let at = 0, isLast = false; !isLast; at += PIECE) {
    let bytes = new Uint8Array(await file.slice(at, at + PIECE).arrayBuffer());
    isLast = bytes.length < PIECE;
    if (isLast) {
      const end = new Uint8Array(Math.ceil((bytes.length + 9) / 64) * 64);
      end.set(bytes);
      end[bytes.length] = 0x80;
      new DataView(end.buffer).setBigUint64(end.length - 8, BigInt(file.size) * 8n);
      bytes = end;
    }
    const view = new DataView(bytes.buffer);
    for (let i = 0; i < bytes.length; i += 64) add(state, w, view, i);
  }
  return [...state].map(word => (word >>> 0).toString(16).padStart(8, "0")).join("");
};
