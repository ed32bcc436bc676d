package dev.mesh.cli.demo;

import static dev.mesh.cli.client.CliException.checkRange;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.cli.client.Console;
import dev.mesh.cli.client.ExitCode;
import dev.mesh.cli.client.Folders;
import dev.mesh.cli.client.LocalMesh;
import dev.mesh.cli.demo.shop.Shop;
import dev.mesh.cli.job.Job;
import dev.mesh.cli.start.ClassArchive;
import dev.mesh.client.Credentials;
import dev.mesh.client.MeshClient;
import dev.mesh.client.RemoteMesh;
import dev.mesh.protocols.Plural;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * {@code mesh demo}: runs a real job or a {@link Scene} on a mesh on this machine, and checks the
 * results.
 */
@Command(
    name = "demo",
    description =
        "Start several peers on this machine, let them hash every file below a folder and count its"
            + " words, check the results against a local computation, and stop the peers."
            + " --orders, --steal, --lie and --move each play a scene instead, with peers and tasks of"
            + " its own.")
public final class DemoCommand implements Callable<Integer> {
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(90);
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(60);
  private static final int MAX_PEERS = 9;
  private static final int BREAK_RETRIES = 3;

  /** With fewer tasks, the job might end before a broken peer has failed often enough to rest. */
  private static final int BREAK_TASKS_PER_PEER = 200;

  /** Some of the shop's tasks fail on purpose, and nobody needs them for two weeks. */
  private static final String SHOP_SETTINGS = "mesh.tasks.failed-retention = 1h\n";

  @Spec private CommandSpec spec;

  @Option(names = "--peers", defaultValue = "3", description = "Number of peers, 1 to 9 (3).")
  private int peers;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Folder with the files to process. Default: this project.")
  private Path folder;

  @Option(
      names = "--kill",
      description =
          "Kill one peer (kill -9) halfway through the job, and start it again at the end.")
  private boolean kill;

  @Option(
      names = "--break",
      description =
          "Break one peer's handlers halfway through the job, and show where the work goes.")
  private boolean breaks;

  @Option(
      names = "--orders",
      description =
          "Show sagas that outlast a kill -9, a declined card and a bad deploy, and check their"
              + " books against a bank.")
  private boolean orders;

  @Option(
      names = "--steal",
      description = "Show an idle peer that takes the tasks that wait at a busy one.")
  private boolean steal;

  @Option(names = "--lie", description = "Show three peers that outvote a liar by pBFT.")
  private boolean lie;

  @Option(names = "--move", description = "Show shards that move to other peers with their tasks.")
  private boolean move;

  @Option(
      names = "--stay",
      description =
          "Then run a pretend shop on the peers until Ctrl-C, to watch on their web page.")
  private boolean stay;

  @Option(names = "--json", description = "Print the summary as a JSON object on the last line.")
  private boolean json;

  /** Set once the job is done, and read by the thread that handles Ctrl-C. */
  private volatile Optional<Shop> shop = Optional.empty();

  @Override
  public Integer call() throws InterruptedException {
    Console console = Console.of(spec);
    if (orders) {
      return play(console, "--orders", new OrdersScene());
    } else if (steal) {
      return play(console, "--steal", new StealScene());
    } else if (lie) {
      return play(console, "--lie", new LieScene());
    } else if (move) {
      return play(console, "--move", new MoveScene());
    }
    checkOptions();
    DemoJob job =
        DemoJob.of(folder == null ? LocalMesh.projectFolder() : folder)
            .withAtLeast(breaks ? BREAK_TASKS_PER_PEER * peers : 0);
    Path data = Folders.createTemporary("demo");
    LocalMesh mesh =
        new LocalMesh(
            breaks ? DemoPeer.command(data) : LocalMesh.upCommand(),
            LocalMesh.QUICK_COMPILER,
            data,
            peers,
            stay ? SHOP_SETTINGS : "");
    mesh.onSignal(() -> stopAndDelete(mesh));
    Optional<Thread> archiving =
        ClassArchive.ofLauncher().map(it -> it.writeInBackground(console::report));
    try {
      DemoSummary summary = run(console, mesh, job);
      print(console, summary);
      if (stay) {
        runShop(console, mesh);
      }
      stopAndDelete(mesh);
      if (archiving.isPresent()) {
        archiving.get().join(); // scripts run the demo to get the archive
      }
      return summary.exitCode();
    } catch (RuntimeException e) {
      stopAndKeep(console, mesh);
      throw e;
    }
  }

  private int play(Console console, String option, Scene scene) {
    for (OptionSpec other : spec.commandLine().getParseResult().matchedOptions()) {
      if (!List.of(option, "--json").contains(other.longestName())) {
        throw wrongUsage(
            "%s plays a scene with peers and tasks of its own; leave out %s"
                .formatted(option, other.longestName()));
      }
    }
    LocalMesh mesh = scene.prepare(Folders.createTemporary("demo"));
    mesh.onSignal(mesh::close);
    try {
      console.report("Starting " + Plural.of(mesh.size(), "peer"));
      mesh.startAll(Story.PATIENCE);
      Record facts = scene.play(mesh, new Story(json ? console::report : console::print));
      if (json) {
        console.print(Console.MAPPER.<ObjectNode>valueToTree(facts).put("verified", true));
      }
      mesh.close();
      return ExitCode.DONE;
    } catch (RuntimeException e) {
      stopAndKeep(console, mesh);
      throw e;
    }
  }

  private static void stopAndKeep(Console console, LocalMesh mesh) {
    mesh.stop();
    console.status("");
    console.report("mesh: the peers' files are kept in " + mesh.folder());
  }

  private void checkOptions() {
    checkRange(spec, "--peers", peers, 1, MAX_PEERS);
    if (kill && peers < 3) {
      throw wrongUsage(
          "--kill needs 3 peers or more: with %d, no majority would remain".formatted(peers));
    }
    if (breaks && kill) {
      throw wrongUsage("--break and --kill do not go together; choose one");
    }
    if (breaks && peers < 2) {
      throw wrongUsage("--break needs 2 peers or more: with 1, no peer could take over the work");
    }
  }

  private ParameterException wrongUsage(String message) {
    return new ParameterException(spec.commandLine(), message);
  }

  /** Runs the shop until a signal ends this process. */
  private void runShop(Console console, LocalMesh mesh) throws InterruptedException {
    MeshClient client = new MeshClient(mesh.urls(), Credentials.NONE, RETRY_TIMEOUT);
    try (Shop opened = new Shop(new RemoteMesh(client), Duration.ofSeconds(1))) {
      shop = Optional.of(opened);
      opened.open();
      console.report(
          """

          A pretend shop now runs on the peers. Some of its tasks fail on purpose.
          Watch it at %s/; Ctrl-C stops the shop and the peers\
          """
              .formatted(mesh.urls().get(0)));
      Thread.currentThread().join();
    }
  }

  private void stopAndDelete(LocalMesh mesh) {
    shop.ifPresent(Shop::close);
    mesh.stop();
    mesh.delete();
  }

  private DemoSummary run(Console console, LocalMesh mesh, DemoJob job) {
    console.report(
        "Starting %s; %s for %s"
            .formatted(
                Plural.of(peers, "peer"),
                Plural.of(job.size(), "task"),
                Plural.of(job.files(), "file")));
    console.report(
        "The tasks hash each file, and count its words. To see workflows, run: mesh demo --orders");
    mesh.startAll(READY_TIMEOUT);
    console.report(
        "The live page is at %s/%s"
            .formatted(mesh.urls().get(0), stay ? "" : "; --stay keeps it open after the job"));
    int victim = peers - 1;
    Runnable atHalf = () -> console.report("kill -9 " + mesh.kill(victim));
    DemoTally tally = new DemoTally(job.size(), kill ? atHalf : () -> {});
    long start = System.nanoTime();
    Optional<BreakReport> broken = runTasks(console, mesh, job, tally);
    double seconds = (System.nanoTime() - start) / 1e9;
    List<String> notes = new ArrayList<>();
    if (kill) {
      mesh.start(victim);
      mesh.awaitReady(READY_TIMEOUT);
      notes.add("The killed peer is back.");
    }
    List<String> differences = job.differences(tally.results());
    differences.forEach(console::report);
    tally.failures().forEach(failure -> console.report("failed: " + failure));
    return new DemoSummary(
        new DemoSummary.Counts(
            job.size(),
            tally.completed(),
            tally.failed(),
            tally.lost(),
            ExecutionLogs.runMoreThanOnce(mesh.executionLogs())),
        seconds,
        tally.shares(),
        differences.isEmpty() && tally.completed() > 0,
        broken,
        notes);
  }

  /** Runs all tasks, and returns a report if it has broken a peer on the way. */
  private Optional<BreakReport> runTasks(
      Console console, LocalMesh mesh, DemoJob job, DemoTally tally) {
    MeshClient client = new MeshClient(mesh.urls(), Credentials.NONE, RETRY_TIMEOUT);
    try (DemoProgress progress = new DemoProgress(console, job.size(), tally)) {
      progress.start();
      if (!breaks) {
        new Job(client, RETRY_TIMEOUT, tally).run(job.tasks());
        return Optional.empty();
      }
      // The second half waits for the break, since the peers could otherwise be done before it.
      new Job(client, RETRY_TIMEOUT, tally).run(withRetries(job.firstHalf()));
      Map<String, Integer> before = tally.shares();
      String victim = mesh.name(peers - 1);
      DemoPeer.breakHandlers(mesh, victim);
      console.report("The handlers of %s now fail at every try".formatted(victim));
      new Job(client, RETRY_TIMEOUT, tally).run(withRetries(job.secondHalf()));
      return Optional.of(BreakReport.read(client, victim, before, tally.shares()));
    }
  }

  private static Iterator<ObjectNode> withRetries(Stream<ObjectNode> tasks) {
    return tasks.map(task -> task.put("retries", BREAK_RETRIES)).iterator();
  }

  private void print(Console console, DemoSummary summary) {
    if (json) {
      console.print(summary.json());
    } else {
      console.print("");
      summary.print(console);
    }
  }
}
