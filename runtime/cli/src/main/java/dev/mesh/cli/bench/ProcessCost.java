package dev.mesh.cli.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The resources that some processes have used. The bytes are 0 where the system does not report
 * them, which only Linux does.
 *
 * @param outputBytes all that they have passed to sockets and files
 * @param diskBytes what of that has gone to a disk, in whole pages
 */
record ProcessCost(long processorNanos, long outputBytes, long diskBytes) {
  static final ProcessCost NONE = new ProcessCost(0, 0, 0);

  static ProcessCost of(List<ProcessHandle> processes) {
    return processes.stream().map(ProcessCost::of).reduce(NONE, ProcessCost::plus);
  }

  private static ProcessCost of(ProcessHandle process) {
    long nanos = process.info().totalCpuDuration().orElse(Duration.ZERO).toNanos();
    try {
      List<String> io = Files.readAllLines(Path.of("/proc", "" + process.pid(), "io"));
      return new ProcessCost(nanos, counter(io, "wchar:"), counter(io, "write_bytes:"));
    } catch (IOException notReported) {
      return new ProcessCost(nanos, 0, 0);
    }
  }

  private static long counter(List<String> lines, String name) {
    return lines.stream()
        .filter(it -> it.startsWith(name))
        .mapToLong(it -> Long.parseLong(it.substring(name.length()).strip()))
        .sum();
  }

  ProcessCost plus(ProcessCost other) {
    return new ProcessCost(
        processorNanos + other.processorNanos,
        outputBytes + other.outputBytes,
        diskBytes + other.diskBytes);
  }

  ProcessCost minus(ProcessCost other) {
    return plus(new ProcessCost(-other.processorNanos, -other.outputBytes, -other.diskBytes));
  }

  ProcessCost dividedBy(long count) {
    return new ProcessCost(processorNanos / count, outputBytes / count, diskBytes / count);
  }
}
