package dev.mesh.testkit;

import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.Ports;
import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs a {@link MeshNodeSpec} from a JUnit test, with one JVM for each role. Used by one thread.
 *
 * <pre>{@code
 * MultiNodeRun.of(Partition.class, List.of("a", "b", "c"))
 *     .configuration("application.conf")
 *     .run(folder);
 * }</pre>
 *
 * <p>The logs of the roles stay in {@code target/jvm-logs/SPEC}.
 */
public final class MultiNodeRun {
  private static final String HOST = "127.0.0.1";

  private final Class<? extends MeshNodeSpec> spec;
  private final List<String> roles;
  private String configuration = "";
  private String settings = "";
  private Duration timeout = TimeFactor.scale(Duration.ofMinutes(10));

  private MultiNodeRun(Class<? extends MeshNodeSpec> spec, List<String> roles) {
    this.spec = spec;
    this.roles = List.copyOf(roles);
  }

  /**
   * Prepares a run.
   *
   * @param spec a class with a constructor without parameters
   * @param roles the names of the peers; the first role causes the faults
   */
  public static MultiNodeRun of(Class<? extends MeshNodeSpec> spec, List<String> roles) {
    if (Modifier.isAbstract(spec.getModifiers())
        || Stream.of(spec.getDeclaredConstructors()).noneMatch(it -> it.getParameterCount() == 0)) {
      throw new IllegalArgumentException(
          "%s cannot be created; name a concrete class, static if nested, with a constructor without parameters"
              .formatted(spec.getName()));
    }
    if (roles.isEmpty()
        || Set.copyOf(roles).size() < roles.size()
        || !roles.stream().allMatch(it -> it.matches("[\\w-]+"))) {
      throw new IllegalArgumentException(
          "the roles %s cannot name peers; give one or more different names of letters, digits, '_' or '-'"
              .formatted(roles));
    }
    return new MultiNodeRun(spec, roles);
  }

  /**
   * Names the resource with the application's configuration, such as {@code "application.conf"}.
   * The kit's names, folders and addresses override it.
   */
  public MultiNodeRun configuration(String resource) {
    configuration = Objects.requireNonNull(resource, "resource");
    return this;
  }

  /** Sets HOCON for every role, which overrides the configuration and the kit's own settings. */
  public MultiNodeRun settings(String hocon) {
    settings = Objects.requireNonNull(hocon, "hocon");
    return this;
  }

  /** Sets the time after which the run fails. The default is 10 minutes. */
  public MultiNodeRun timeout(Duration limit) {
    if (limit.isNegative() || limit.isZero()) {
      throw new IllegalArgumentException(
          "the time-out %s leaves no time; give a positive one".formatted(limit));
    }
    timeout = limit;
    return this;
  }

  /**
   * Runs all roles, and returns when all have passed. No JVM outlives this call.
   *
   * @param folder gets a data folder for each role, with the name of that role
   * @throws AssertionError with the ends of the logs, if a role fails or does not end in time
   */
  public void run(Path folder) {
    int conductorPort = Ports.free();
    List<Integer> ports = roles.stream().map(role -> Ports.free()).toList();
    RoleSettings common =
        new RoleSettings(
            roles,
            ports.stream().map(port -> HOST + ":" + port).toList(),
            folder.toAbsolutePath(),
            Folders.createTemporary("roles"),
            configuration,
            settings);
    List<ChildJvm> jvms = new ArrayList<>();
    try {
      common.configOf(roles.get(0)); // refuses wrong HOCON before any JVM starts
      for (int index = 0; index < roles.size(); index++) {
        jvms.add(start(index, ports.get(index), conductorPort, common));
      }
      awaitAll(jvms, common);
    } finally {
      jvms.forEach(ChildJvm::close);
      Folders.delete(common.notes());
    }
  }

  private ChildJvm start(int index, int port, int conductorPort, RoleSettings common) {
    List<String> options = new ArrayList<>(common.options());
    options.add("-Dmultinode.max-nodes=" + roles.size());
    options.add("-Dmultinode.host=" + HOST);
    options.add("-Dmultinode.server-host=" + HOST);
    options.add("-Dmultinode.server-port=" + conductorPort);
    options.add("-Dmultinode.index=" + index);
    options.add("-Dmultinode.port=" + port);
    String role = roles.get(index);
    return ChildJvm.start(
        role,
        PeerLogs.of(spec.getName().replace('$', '.'), role),
        List.of(),
        ChildJvm.testClassPath(),
        options,
        RoleMain.class.getName(),
        List.of(spec.getName(), role));
  }

  /** Ends at the first failure, because the other roles would wait at a barrier for that role. */
  private void awaitAll(List<ChildJvm> jvms, RoleSettings common) {
    CompletableFuture<ChildJvm> failed = new CompletableFuture<>();
    CompletableFuture<?>[] ends =
        jvms.stream()
            .map(jvm -> jvm.exited().thenApply(code -> code != 0 && failed.complete(jvm)))
            .toArray(CompletableFuture<?>[]::new);
    try {
      CompletableFuture.anyOf(CompletableFuture.allOf(ends), failed)
          .get(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      throw new AssertionError(withLogs("the roles have not ended within " + timeout, jvms), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError(withLogs("the run was interrupted", jvms), e);
    }
    if (failed.isDone()) {
      throw new AssertionError(withLogs(failureOf(failed.join(), common), jvms));
    }
  }

  private static String failureOf(ChildJvm jvm, RoleSettings common) {
    try {
      return "role %s has failed: %s"
          .formatted(jvm.name(), Files.readString(common.failureOf(jvm.name())));
    } catch (IOException noException) {
      return "role %s has ended with exit code %d".formatted(jvm.name(), jvm.exited().join());
    }
  }

  private static String withLogs(String failure, List<ChildJvm> jvms) {
    return jvms.stream()
        .map(ChildJvm::logTail)
        .collect(Collectors.joining("\n", failure + "\n", ""));
  }
}
