package dev.mesh.protocols.pbft.message;

/**
 * The size parameters of the protocol, which must be equal at all replicas. Only tests use values
 * other than {@link #USUAL}.
 *
 * @param checkpointInterval the distance between two checkpoints, in sequence numbers
 * @param chunkBytes the size of the parts in which a replica fetches a checkpoint's state
 */
public record Limits(int checkpointInterval, int chunkBytes) {
  public static final Limits USUAL = new Limits(128, 256 * 1024);

  /** The number of requests that one client can have under way. */
  public static final int LANES = 256;

  /** The largest command, and the largest answer. */
  public static final int MAX_COMMAND_BYTES = 128 * 1024;

  public static final int MAX_BATCH_BYTES = 256 * 1024;
  public static final int MAX_BATCH_REQUESTS = 256;

  /** Returns the distance from the low watermark to the high one. */
  public int window() {
    return 2 * checkpointInterval;
  }
}
