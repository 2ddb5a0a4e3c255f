// Loaded before an Azurite that keeps its data in memory. Its garbage collection of blobs, every ten minutes, blocks all three services for
// a time that grows with the square of the writes: about 40 seconds for 5,000.
require('azurite/dist/src/blob/utils/constants').DEFAULT_GC_INTERVAL_MS = 24 * 60 * 60 * 1000;
