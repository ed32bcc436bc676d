package dev.mesh.task.json.runs;

import dev.mesh.protocols.placement.Heat;
import dev.mesh.protocols.tasks.messages.WorkerCall.Load;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;

/** The header of a claim like {@code Mesh-Load: slots=8, cpu=42}. Peers of 0.5 ignore it. */
public final class LoadHeader {
  public static final String NAME = "Mesh-Load";
  public static final int MAX_SLOTS = 1_000_000;

  private static final Pattern PART =
      Pattern.compile("(slots|cpu)=[0-9]{1,7}|instance=[0-9a-f]{8}");

  private LoadHeader() {}

  /** Returns the value of the header. It leaves out {@link Heat#UNKNOWN_PERCENT}. */
  public static String write(int slots, int cpuPercent, String instance) {
    String cpu = cpuPercent == Heat.UNKNOWN_PERCENT ? "" : ", cpu=" + cpuPercent;
    return "slots=" + Math.min(slots, MAX_SLOTS) + cpu + ", instance=" + instance;
  }

  /** Returns empty if a part is unknown, is repeated, or is out of its range. */
  public static Optional<Load> parse(String value) {
    if (value.isBlank()) {
      return Optional.of(Load.UNKNOWN);
    }
    Map<String, String> parts = new HashMap<>();
    for (String text : value.split(",", -1)) {
      String[] part = text.strip().split("=", 2);
      if (!PART.matcher(text.strip()).matches() || parts.put(part[0], part[1]) != null) {
        return Optional.empty();
      }
    }
    int slots = Integer.parseInt(parts.getOrDefault("slots", "0"));
    int cpu = parts.containsKey("cpu") ? Integer.parseInt(parts.get("cpu")) : Heat.UNKNOWN_PERCENT;
    boolean areSlotsValid = !parts.containsKey("slots") || (slots >= 1 && slots <= MAX_SLOTS);
    return areSlotsValid && cpu <= 100
        ? Optional.of(new Load(slots, cpu, parts.getOrDefault("instance", "")))
        : Optional.empty();
  }
}
