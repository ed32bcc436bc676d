package dev.mesh.multijvm.support;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * A virtual network on a Linux machine. Each host is a network namespace, and a bridge connects
 * them. Each direction between two hosts can be cut for all connections and ports: the sender then
 * has a wrong hardware address for the receiver. The process that creates the network must run in
 * its own network namespace, see {@link #isolationCommand}; the network disappears when that
 * process ends. Used by one thread.
 */
public final class VirtualNetwork implements AutoCloseable {
  private static final List<List<String>> ISOLATION_COMMANDS =
      List.of(
          List.of("unshare", "--net"), List.of("unshare", "--user", "--map-root-user", "--net"));
  private static final String BRIDGE = "br0";
  private static final String UNUSED_HARDWARE_ADDRESS = "02:00:00:00:00:fe";
  private static final int BRIDGE_NUMBER = 254;

  /** A shell command that tries everything that this class needs. */
  private static final String CHECK =
      "ip link add name pair type veth && ip link add name bridge type bridge && nsenter -V";

  private static final long COMMAND_SECONDS = 30;

  private final List<Process> holders = new ArrayList<>();

  private VirtualNetwork() {}

  /**
   * Returns the command that runs another command in a new network namespace with the right to
   * create networks. Returns empty if this is not possible: it requires Linux with iproute2 and
   * util-linux, and either root or user namespaces.
   */
  public static Optional<List<String>> isolationCommand() {
    return ISOLATION_COMMANDS.stream().filter(VirtualNetwork::canIsolate).findFirst();
  }

  private static boolean canIsolate(List<String> isolation) {
    List<String> command = new ArrayList<>(isolation);
    command.addAll(List.of("sh", "-c", CHECK));
    try {
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      process.getInputStream().readAllBytes();
      return process.waitFor(COMMAND_SECONDS, TimeUnit.SECONDS) && process.exitValue() == 0;
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /**
   * Creates hosts, and connects this process to their network.
   *
   * @param hosts the number of hosts, below 200
   */
  public static VirtualNetwork of(int hosts) {
    run("ip", "link", "set", "lo", "up");
    run("ip", "link", "add", BRIDGE, "type", "bridge");
    run("ip", "address", "add", address(BRIDGE_NUMBER) + "/24", "dev", BRIDGE);
    run("ip", "link", "set", BRIDGE, "up");
    VirtualNetwork network = new VirtualNetwork();
    for (int host = 0; host < hosts; host++) {
      network.add(host);
    }
    return network;
  }

  private void add(int host) {
    Process holder = startHolder();
    holders.add(holder);
    String port = "port" + host;
    run(
        "ip link add %s type veth peer name eth0 address %s netns %d"
            .formatted(port, hardwareAddress(host), holder.pid())
            .split(" "));
    run("ip", "link", "set", port, "master", BRIDGE, "up");
    runAt(host, "ip", "link", "set", "lo", "up");
    runAt(host, "ip", "address", "add", address(host + 1) + "/24", "dev", "eth0");
    runAt(host, "ip", "link", "set", "eth0", "up");
  }

  /**
   * Starts a process that keeps a new namespace alive until this process ends or closes the
   * network.
   */
  private static Process startHolder() {
    try {
      Process holder = new ProcessBuilder("unshare", "--net", "sh", "-c", "echo; cat").start();
      if (holder.getInputStream().read() < 0) {
        throw new AssertionError(
            "cannot create a network namespace: "
                + new String(holder.getErrorStream().readAllBytes(), UTF_8));
      }
      return holder;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the hosts for peers, in the order of their numbers. */
  public List<TestMesh.Host> hosts() {
    List<TestMesh.Host> hosts = new ArrayList<>();
    for (int host = 0; host < holders.size(); host++) {
      hosts.add(new TestMesh.Host(address(host + 1), enterCommand(host)));
    }
    return hosts;
  }

  /**
   * Drops everything that {@code from} sends to {@code to}. The other direction is not affected.
   */
  public void cut(int from, int to) {
    setNeighbour(from, to, UNUSED_HARDWARE_ADDRESS);
  }

  /** Restores the direction from {@code from} to {@code to}. */
  public void heal(int from, int to) {
    setNeighbour(from, to, hardwareAddress(to));
  }

  /** Cuts both directions between each of {@code some} hosts and each of the {@code others}. */
  public void cut(List<Integer> some, List<Integer> others) {
    forEachDirection(some, others, this::cut);
  }

  /** Restores both directions between each of {@code some} hosts and each of the {@code others}. */
  public void heal(List<Integer> some, List<Integer> others) {
    forEachDirection(some, others, this::heal);
  }

  private static void forEachDirection(
      List<Integer> some, List<Integer> others, BiConsumer<Integer, Integer> action) {
    for (int one : some) {
      for (int other : others) {
        action.accept(one, other);
        action.accept(other, one);
      }
    }
  }

  private void setNeighbour(int from, int to, String hardwareAddress) {
    runAt(
        from,
        "ip neighbour replace %s lladdr %s nud permanent dev eth0"
            .formatted(address(to + 1), hardwareAddress)
            .split(" "));
  }

  private static String address(int number) {
    return "10.77.0." + number;
  }

  private static String hardwareAddress(int host) {
    return "02:00:00:00:01:%02x".formatted(host);
  }

  private List<String> enterCommand(int host) {
    return List.of("nsenter", "--target", Long.toString(holders.get(host).pid()), "--net");
  }

  private void runAt(int host, String... command) {
    List<String> there = new ArrayList<>(enterCommand(host));
    there.addAll(List.of(command));
    run(there.toArray(String[]::new));
  }

  private static void run(String... command) {
    try {
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (!process.waitFor(COMMAND_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
        throw new AssertionError(String.join(" ", command) + " failed: " + output);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }

  @Override
  public void close() {
    holders.forEach(Process::destroyForcibly);
  }
}
