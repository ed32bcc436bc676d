package dev.mesh.protocols.placement;

/** How busy the processors of a worker's machine are. Work leaves hot machines for cold ones. */
public enum Heat {
  /** Below 30%. */
  COLD,
  /** In between, or unknown. */
  WARM,
  /** Above 80%. */
  HOT;

  /** Stands for the percentage of a worker that does not tell it. */
  public static final int UNKNOWN_PERCENT = -1;

  public static Heat of(int cpuPercent) {
    if (cpuPercent > 80) {
      return HOT;
    }
    return cpuPercent != UNKNOWN_PERCENT && cpuPercent < 30 ? COLD : WARM;
  }
}
