package dev.mesh.cli.start;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Estimates how much memory a further process may take, also in a container. */
final class SpareMemory {
  private static final Path MEMINFO = Path.of("/proc/meminfo");

  private SpareMemory() {}

  /** Returns 0 if the JDK cannot tell. */
  static long bytes() throws IOException {
    if (ModuleLayer.boot().findModule("jdk.management").isEmpty()) {
      return 0;
    }
    OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
    return bytes(
        Files.isReadable(MEMINFO) ? Files.readAllLines(MEMINFO) : List.of(),
        system.getTotalMemorySize(),
        system.getFreeMemorySize());
  }

  /**
   * Computes the estimate. The JVM's figures are those of the container if that has a limit.
   * Otherwise they count the cache of files as used, so Linux's own figure is better.
   */
  static long bytes(List<String> meminfo, long jvmTotal, long jvmFree) {
    if (meminfo.isEmpty()) {
      return jvmTotal / 4;
    }
    long available = bytesOf("MemAvailable:", meminfo);
    return jvmTotal < bytesOf("MemTotal:", meminfo) ? Math.min(jvmFree, available) : available;
  }

  private static long bytesOf(String label, List<String> meminfo) {
    return meminfo.stream()
        .filter(line -> line.startsWith(label))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) * 1024)
        .sum();
  }
}
