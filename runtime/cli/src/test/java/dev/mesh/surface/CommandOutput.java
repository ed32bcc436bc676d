package dev.mesh.surface;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.cli.Main;
import dev.mesh.cli.client.Ports;
import dev.mesh.cli.migrate.Sample;
import dev.mesh.client.worker.RemoteWorkflows;
import dev.mesh.events.PeerMode;
import dev.mesh.http.FakePeer;
import dev.mesh.persistence.store.StoreFixtures;
import dev.mesh.task.PermanentFailure;
import dev.mesh.task.steps.Step;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Request;
import dev.mesh.workflow.Workflows;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Runs the commands with {@code --json}, and returns the lines of {@code command-output.txt}: the
 * fields that they print, and their exit codes. A new command needs a call here.
 */
final class CommandOutput {
  private final Set<String> lines = new TreeSet<>();
  private final String peer;
  private final String samples;
  private final long beforeEvents;
  private final Path data;
  private final Path folder;

  /**
   * @param data the data folder of the peer at {@code url}
   * @param folder an empty folder
   */
  CommandOutput(String url, Path data, SamplePeer samplePeer, Path folder) {
    this.peer = " --mesh=" + url;
    this.samples = " --mesh=" + samplePeer.url();
    this.beforeEvents = samplePeer.beforeEvents();
    this.data = data;
    this.folder = folder;
  }

  Set<String> run() throws IOException {
    tasks();
    keysAndTenants();
    conversations();
    stuckTasks();
    memory();
    coordination();
    operations();
    trust();
    folders();
    exitCodes();
    return lines;
  }

  private void tasks() throws IOException {
    both("submit", "--kind=echo --id=c1 --payload=a --group=c");
    print("submit", "--kind=echo --id=c2 --payload=a --wait=60s" + peer);
    print("submit", "--kind=nobody --id=c3 --group=c" + peer);
    both("task", "c2");
    both("tasks", "--group=c");
    both("signal", "c3 go");
    print("cancel", "c3" + peer);
    exits("submit", "the task has failed", "--kind=sleep --id=c4 --retries=0 --wait=60s" + peer);
    both("retry", "c4");
    print("group", "c" + peer);
    both("pause", "paused");
    both("resume", "paused");
    Path file = Files.writeString(folder.resolve("tasks"), "{\"kind\":\"echo\",\"payload\":\"a\"}");
    print("run", peer, file.toString());
    print("schedule add", "--name=c --kind=echo --payload=a" + peer, "0 3 1 1 *");
    print("schedule list", peer);
    print("schedule run", "c" + peer);
    print("schedule backfill", "c --from=2020-01-01T00:00:00Z --to=2020-02-01T00:00:00Z" + peer);
    print("schedule pause", "c" + peer);
    print("schedule resume", "c" + peer);
    print("schedule show", "c" + peer);
    print("schedule remove", "c" + peer);
  }

  private void keysAndTenants() {
    print(
        "submit",
        "--kind=sleep --id=a --serial-key=c --retries=0 --timeout=100ms --payload=60s --wait=60s"
            + peer);
    print("submit", "--kind=nobody --id=b --serial-key=c --serial-mode=debounce --tenant=c" + peer);
    print("submit", "--kind=nobody --id=c --serial-key=c --serial-mode=debounce --tenant=c" + peer);
    print("serial", peer);
    print("serial", "c" + peer);
    print("tenants", peer);
    exits("skip", "the task blocks no key", "c~c" + peer);
    print("skip", "c~a" + peer);
  }

  private void stuckTasks() {
    try (Workflows worker = RemoteWorkflows.at(peer.replace(" --mesh=", ""))) {
      worker.handle(
          Kind.of("saga", byte[].class, String.class).exact(),
          (none, steps) -> {
            steps.step(
                Step.of("pay", String.class, () -> "paid")
                    .undo(was -> steps.step("refund", CommandOutput::refuse)));
            throw new PermanentFailure("sold out");
          });
      print("submit", "--kind=saga --id=saga --wait=60s" + peer);
    }
    print("tasks", "--stuck" + peer);
    print("repair supply", "saga refund --result=null --yes" + peer);
    print("terminate", "saga --yes" + peer);
  }

  private static void refuse() {
    throw new PermanentFailure("the bank is closed");
  }

  private void conversations() {
    print("submit", "--kind=chat --id=chat --tag=a=b --signal=spare" + peer);
    print("terminate", "chat --dry-run" + peer);
    print("repair redeliver", "chat signal:spare --dry-run" + peer);
    print("repair drop-signal", "chat signal:spare --dry-run" + peer);
    try (Workflows worker = RemoteWorkflows.at(peer.replace(" --mesh=", ""))) {
      worker.handle(
          Kind.of("chat", byte[].class, String.class),
          (none, steps) -> {
            steps.request(Request.of("ask", Integer.class, Integer.class)).reply(2);
            steps.publish(1);
            steps.emit("a");
            return steps.step("say", String.class, () -> "a b");
          });
      print("signal", "chat ask 1 --id=r --wait=60s" + peer);
      print("stream", "chat" + peer);
    }
    print("history", "chat" + peer);
    print("limits", "printed 5 --per=1h" + peer);
    print("export", peer, folder.resolve("open.jsonl").toString());
    print("export", "--ended" + peer, folder.resolve("ended.jsonl").toString());
    print("tasks", "--tag=a=b --state" + peer);
    Stream.of("rerun", "copy", "delete")
        .forEach(it -> print("repair " + it, "chat --dry-run" + peer));
    print("retention", "chat 7d" + peer);
  }

  private void memory() {
    String version = print("kv put", "a 1 --ttl=1h" + peer).path("version").asText();
    print("kv get", "a" + peer);
    print("kv cas", "a " + version + " 2" + peer);
    print("kv add", "counter 1" + peer);
    print("kv txn", "--if=b=absent --put=b=1 --delete=counter" + peer);
    print("kv list", peer);
    print("kv usage", peer);
    print("kv delete", "a" + peer);
    exits("kv cas", "the version differs", "b 99999 1" + peer);
    exits("kv get", "the key is absent", "a" + peer);
  }

  private void coordination() {
    print("locks", samples);
    both("propose", "b --id=c --type=t --voters=v --threshold=1");
    both("vote", "c yes --voter=v");
    await().until(() -> print("decision", "c" + peer).has("task"));
    both("decision", "c");
  }

  private void operations() {
    print("status", samples);
    both("peers", "");
    print("task", "c2 --why" + peer);
    String worker = print("workers", peer).at("/workers/0/id").asText();
    print("workers", "--undo --drain=" + worker + peer);
    // The fields within the lists depend on earlier tests; the list of routes has all of them.
    lines.removeIf(it -> it.startsWith("mesh workers | prints ") && it.contains("[]"));
    print("events", "--after=" + beforeEvents + samples);
    print("upgrade", samples);
    print("discard", "a" + samples);
    print("drain", "a" + samples);
    print("leave", "a --wait=0s" + samples);
    print("forget", "a" + samples);
    Stream.of("transfer", "add", "remove").forEach(it -> print("consensus " + it, "0 a" + samples));
    print("consensus evidence", samples);
    print("consensus leaders", samples);
    print("consensus unpin", "0" + samples);
    print("consensus prefer", "east" + samples);
    print("token add", "c" + peer);
    print("token rotate", "c --ttl 1d" + peer);
    print("token list", peer);
    print("token revoke", "c" + peer);
    print("token add", "q --team q" + peer);
    print("quota", "q --space 2GiB --rate 200" + peer);
  }

  private void trust() throws IOException {
    Stream.of("status", "list", "next-key", "withdraw")
        .forEach(it -> print("trust " + it, samples));
    print("trust approve", samples, Files.writeString(folder.resolve("list"), "a").toString());
    exits("trust approve", "the file is missing", samples, folder.resolve("no-list").toString());
    exits("trust withdraw", "several peers are named", samples + peer.replace(" --mesh=", ","));
    exits("trust status", "the peer has no trust list", peer);
  }

  private void folders() throws IOException {
    String backup =
        print("backup", peer, folder.resolve("backups").toString()).get("backup").asText();
    print("submit", "--kind=sleep --id=unfinished --payload=10m" + peer);
    await().until(() -> statusOf("unfinished").equals("running"));
    print("backup", peer, folder.resolve("final").toString(), "--final", "--wait=0s");
    print("unseal", peer);
    execute(new StringWriter(), new StringWriter(), "cancel unfinished" + peer);
    print("restore", "", backup, "--data=" + folder.resolve("restored"));
    Path copy = StoreFixtures.killedCopy(data, folder.resolve("copy"));
    print("log inspect", "--entries", "--data=" + copy);
    // The fields of a compacted log appear only if this peer happens to have compacted one.
    lines.removeIf(it -> it.startsWith("mesh log inspect | prints groups[].compacted."));
    Sample old = Sample.unpack(folder.resolve("old"));
    String migrated = "--to=" + folder.resolve("migrated");
    print("migrate", "", old.folder("a").toString(), old.folder("c").toString(), migrated);
    String keys = "--dir=" + folder.resolve("keys");
    print("keys init", "", keys);
    print("keys issue", "b", keys);
    print("keys renew", "b", keys);
    exits("keys revoke", "the mesh has no keys", folder.resolve("keys/b.pem") + peer);
    print("keys trust", "a client", "--data=" + folder.resolve("trusted"));
    // Below a file, the folder cannot be written, so one check fails on every machine.
    Path unusable = Files.createFile(folder.resolve("file")).resolve("data");
    print(
        "doctor",
        "--port=%d --http=%d".formatted(Ports.free(), Ports.free()),
        "--data=" + unusable);
    print("bench gossip", "--peers=10 --seed=1");
  }

  private void exitCodes() throws IOException {
    exits("task", "the task has completed", "c2 --wait=1s" + peer);
    exits("task", "the task is unknown", "unknown" + peer);
    exits("task", "an option is unknown", "c2 --unknown" + peer);
    exits("submit", "the peer refuses a value", "--kind=echo --priority=1000" + peer);
    exits("submit", "the wait is over", "--kind=nobody --wait=1ms" + peer);
    Path file = Files.writeString(folder.resolve("failing"), "{\"kind\":\"sleep\",\"retries\":0}");
    exits("run", "a task has failed", peer, file.toString());
    exits("status", "the mesh is healthy", samples);
    try (FakePeer cutOff = FakePeer.start()) {
      cutOff.become(PeerMode.READ_ONLY);
      exits("status", "there is no quorum", "--mesh=" + cutOff.url());
    }
  }

  private void both(String command, String arguments) {
    print(command, arguments + peer);
    print(command, arguments + samples);
  }

  /** Records the fields that a command prints, and returns its last line. */
  private JsonNode print(String command, String arguments, String... more) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    execute(out, err, command + " --json " + arguments, more);
    List<JsonNode> printed = out.toString().lines().map(JsonShape::parse).toList();
    assertFalse(printed.isEmpty(), () -> "mesh %s %s: %s".formatted(command, arguments, err));
    for (JsonNode line : printed) {
      JsonShape.describe(line, field -> lines.add("mesh %s | prints %s".formatted(command, field)));
    }
    return printed.get(printed.size() - 1);
  }

  /** Reads a status, and records no field: those of a running task vary. */
  private String statusOf(String task) {
    StringWriter out = new StringWriter();
    execute(out, new StringWriter(), "task --json " + task + peer);
    return JsonShape.parse(out.toString()).path("status").asText();
  }

  private void exits(String command, String when, String arguments, String... more) {
    int code = execute(new StringWriter(), new StringWriter(), command + " " + arguments, more);
    lines.add("mesh %s | exits with %d when %s".formatted(command, code, when));
  }

  private static int execute(StringWriter out, StringWriter err, String words, String... more) {
    return Main.execute(
        new PrintWriter(out, true),
        new PrintWriter(err, true),
        Stream.concat(Stream.of(words.split(" +")), Stream.of(more)).toArray(String[]::new));
  }
}
