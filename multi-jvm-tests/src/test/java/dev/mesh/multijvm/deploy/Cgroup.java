package dev.mesh.multijvm.deploy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A new cgroup below that of this process, with a quarter of a processor and 512 MiB. */
final class Cgroup implements AutoCloseable {
  private static final Path TOP = Path.of("/sys/fs/cgroup");
  private static final List<String> CONTROLLERS = List.of("cpu", "cpuacct", "memory");

  private final List<Path> folders = new ArrayList<>();

  Cgroup(String name) throws IOException {
    for (String controller : CONTROLLERS) {
      Path folder = own(controller).orElseThrow();
      folders.add(
          Files.createDirectories(folder.resolve(name + "-" + ProcessHandle.current().pid())));
    }
    Files.writeString(folders.get(0).resolve("cpu.cfs_period_us"), "100000");
    Files.writeString(folders.get(0).resolve("cpu.cfs_quota_us"), "25000");
    Files.writeString(folders.get(2).resolve("memory.limit_in_bytes"), "512M");
  }

  /** Needs cgroups v1, because in v2 a cgroup with processes cannot give limits to children. */
  static boolean isAllowed() throws IOException {
    for (String controller : CONTROLLERS) {
      if (own(controller).filter(Files::isWritable).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  private static Optional<Path> own(String controller) throws IOException {
    Path memberships = Path.of("/proc/self/cgroup");
    return (Files.exists(memberships) ? Files.readAllLines(memberships) : List.<String>of())
        .stream()
            .map(line -> line.split(":", 3))
            .filter(fields -> List.of(fields[1].split(",")).contains(controller))
            .map(fields -> Path.of(TOP.resolve(controller) + fields[2]))
            .findFirst();
  }

  /** Returns the words that run the command after them in this cgroup. */
  List<String> prefix() {
    StringBuilder script = new StringBuilder();
    folders.forEach(it -> script.append("echo $$ >'%s/cgroup.procs'; ".formatted(it)));
    return List.of("sh", "-ec", script + "exec \"$@\"", "sh");
  }

  @Override
  public void close() throws IOException {
    for (Path folder : folders) {
      Files.deleteIfExists(folder); // controllers may share a folder
    }
  }
}
