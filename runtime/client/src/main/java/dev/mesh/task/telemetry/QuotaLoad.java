package dev.mesh.task.telemetry;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.LongSupplier;

/**
 * The used share of the lowest processor quota of this process's cgroup and those above it, in
 * cgroups v1 or v2. The Python and TypeScript libraries follow the same rule. The JDK's own figure
 * misses the quotas above, and leaves out the periods in which the cgroup was idle. Not
 * thread-safe.
 */
final class QuotaLoad {
  /** The counter of a cgroup with a quota of {@code processors}. */
  private record Usage(double processors, double usedNanos) {}

  private final Path root;
  private final LongSupplier nowNanos;
  private Optional<Usage> latest = Optional.empty();
  private long measuredNanos;

  /**
   * @param root the folder with {@code proc} and {@code sys}
   */
  QuotaLoad(Path root, LongSupplier nowNanos) {
    this.root = root;
    this.nowNanos = nowNanos;
  }

  /** Returns the share since the last call: NaN at first, and empty without a quota. */
  OptionalDouble measure() {
    Optional<Usage> before = latest;
    long elapsedNanos = nowNanos.getAsLong() - measuredNanos;
    measuredNanos += elapsedNanos;
    latest = usages().stream().min(Comparator.comparingDouble(Usage::processors));
    if (latest.isEmpty()) {
      return OptionalDouble.empty();
    }
    double usedNanos = latest.get().usedNanos() - before.map(Usage::usedNanos).orElse(Double.NaN);
    double share = usedNanos / elapsedNanos / latest.get().processors();
    return OptionalDouble.of(Math.min(1, Math.max(0, share)));
  }

  /** Lists the cgroups with a quota from the top down, because an outer one counts more work. */
  private List<Usage> usages() {
    List<Usage> usages = new ArrayList<>();
    String v2 = "";
    String v1 = "";
    for (String line : read("proc/self/cgroup").lines().toList()) {
      String[] fields = line.split(":", 3);
      if (fields.length == 3 && fields[1].isEmpty()) {
        v2 = fields[2];
      } else if (fields.length == 3 && List.of(fields[1].split(",")).contains("cpu")) {
        v1 = fields[2];
      }
    }
    for (String group : fromTop(v2)) {
      String folder = "sys/fs/cgroup" + group;
      double processors = number(folder + "/cpu.max", 0) / number(folder + "/cpu.max", 1);
      if (processors > 0) {
        usages.add(new Usage(processors, 1_000 * number(folder + "/cpu.stat", 1)));
      }
    }
    for (String group : fromTop(v1)) {
      String cfs = "sys/fs/cgroup/cpu" + group + "/cpu.cfs_";
      double processors = number(cfs + "quota_us", 0) / number(cfs + "period_us", 0);
      if (processors > 0) {
        String counter = "sys/fs/cgroup/cpuacct" + group + "/cpuacct.usage";
        usages.add(new Usage(processors, number(counter, 0)));
      }
    }
    return usages;
  }

  /** Turns {@code /a/b} into the empty path, {@code /a} and {@code /a/b}. */
  private static List<String> fromTop(String path) {
    List<String> groups = new ArrayList<>(List.of(""));
    for (String name : path.split("/", -1)) {
      if (!name.isEmpty()) {
        groups.add(groups.get(groups.size() - 1) + "/" + name);
      }
    }
    return groups;
  }

  /** Returns a word of a file; NaN if it is missing or no number, such as {@code max}. */
  private double number(String file, int index) {
    String[] words = read(file).split("\\s+", -1);
    return index < words.length && words[index].matches("\\d+")
        ? Double.parseDouble(words[index])
        : Double.NaN;
  }

  private String read(String file) {
    try {
      return Files.readString(root.resolve(file), StandardCharsets.UTF_8);
    } catch (IOException | InvalidPathException | SecurityException e) {
      return ""; // only Linux has these files, and a container sees only some
    }
  }
}
