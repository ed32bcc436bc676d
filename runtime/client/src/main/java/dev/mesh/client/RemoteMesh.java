package dev.mesh.client;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.ClientException.Reason;
import dev.mesh.json.MeshJson;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Interceptor;
import dev.mesh.task.KeyPage;
import dev.mesh.task.KeySearch;
import dev.mesh.task.KeySpace;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.LimitPage;
import dev.mesh.task.Task;
import dev.mesh.task.TaskCounts;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskPage;
import dev.mesh.task.TaskResult;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.Tasks;
import dev.mesh.task.data.OutgoingSignal;
import dev.mesh.task.data.RetentionRule;
import dev.mesh.task.data.TaskHistory;
import dev.mesh.task.data.TaskRepair;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.json.RefusedKeys;
import dev.mesh.task.json.SignalFields;
import dev.mesh.task.json.TransactionWarning;
import dev.mesh.task.telemetry.TraceHeaders;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apiguardian.api.API;

/**
 * A client for the tasks, the schedules and the shared memory of a mesh.
 *
 * <pre>{@code
 * RemoteMesh remote = RemoteMesh.at("http://127.0.0.1:7070");
 * String id = remote.submit("sha256", "hello".getBytes(UTF_8));
 * remote.put("hashes", "hello", remote.awaitResult(id, Duration.ofMinutes(1)));
 * }</pre>
 *
 * <p>To run tasks, give this client to a {@code RemoteWorker}. {@code RemoteLock} and {@code
 * RemoteElection} take it, too.
 *
 * <p>Calls block, and fail with {@link ClientException}. Thread-safe.
 */
public record RemoteMesh(MeshClient client) {
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);
  private static final int BATCH_TASKS = 500;
  private static final int BATCH_BYTES = 1 << 20;

  /**
   * Creates a client that tries these peers one after the other and sends no access token. For a
   * secure mesh, give a {@link MeshClient} to the constructor.
   */
  public static RemoteMesh at(String... urls) {
    return new RemoteMesh(
        new MeshClient(Stream.of(urls).map(URI::create).toList(), Credentials.NONE, RETRY_TIMEOUT));
  }

  /**
   * Adds an interceptor inside the earlier ones, for the starts of this client and for the workers
   * and workflows that are made from it. Call this before a handler is registered.
   */
  public void intercept(Interceptor interceptor) {
    client.interceptors().add(interceptor);
  }

  // ---- tasks

  /** Submits a task, and returns its id once a majority has stored it. */
  public String submit(String kind, byte[] payload) {
    if (!client.interceptors().isEmpty()) {
      return submit(Task.of(kind).payload(payload));
    }
    TransactionWarning.check(kind);
    ObjectNode task = MeshClient.MAPPER.createObjectNode();
    String id = client.team().idOfNew(UUID.randomUUID().toString());
    TraceHeaders.current().forEach(task::put);
    calls().submit(task.put("id", id).put("kind", kind).put("payloadBase64", payload));
    return id;
  }

  /**
   * Submits a task, and returns its id once a majority has stored it. It is safe to submit the same
   * task again; a different task under the same id fails with the code {@code conflict}. With a
   * team's token, an id that begins with a UUID gets the team in front.
   */
  public String submit(Task task) {
    return start(task, this::submitIntercepted);
  }

  /** Passes a new task to the interceptors, with the id that the mesh will give it. */
  private <T> T start(Task task, Function<Task, T> submit) {
    return client.interceptors().start(client.team().named(task), submit);
  }

  /** Submits a task that has passed the interceptors already. */
  @API(status = API.Status.INTERNAL)
  public String submitIntercepted(Task task) {
    TransactionWarning.check(task.kind());
    calls().withReferences().submit(TraceHeaders.traced(task), Optional.empty());
    return task.id();
  }

  /**
   * Submits many tasks, in their order and with few requests. The mesh may accept some and refuse
   * others. A task that finds no room keeps the later ones of its key out. If this method fails, it
   * is safe to submit all tasks again.
   *
   * @return why tasks were refused, by their ids as given; empty if a majority has stored all
   */
  public Map<String, ClientException> submitAll(List<Task> given) {
    List<Task> tasks = given.stream().map(task -> start(task, it -> it)).toList();
    tasks.forEach(it -> TransactionWarning.check(it.kind()));
    List<ObjectNode> all = tasks.stream().map(TraceHeaders::traced).map(NewTask::write).toList();
    Map<String, ClientException> refused = new LinkedHashMap<>();
    RefusedKeys keys = new RefusedKeys();
    for (int first = 0, end; first < all.size(); first = end) {
      end = endOfBatch(tasks, first);
      List<Optional<ClientException>> answers =
          submitBatch(tasks.subList(first, end), all.subList(first, end), keys);
      for (int i = first; i < end; i++) {
        Task task = tasks.get(i);
        String id = given.get(i).id();
        answers.get(i - first).ifPresent(it -> refused.put(id, it));
        answers
            .get(i - first)
            .filter(ClientException::isTemporary)
            .ifPresent(any -> keys.add(task));
      }
    }
    return refused;
  }

  /** Submits the tasks whose keys are not refused. Returns the refusal of each task, if any. */
  private List<Optional<ClientException>> submitBatch(
      List<Task> tasks, List<ObjectNode> written, RefusedKeys keys) {
    List<ObjectNode> sent =
        IntStream.range(0, tasks.size())
            .filter(i -> keys.refusal(tasks.get(i)).isEmpty())
            .mapToObj(written::get)
            .toList();
    Iterator<TaskCalls.Item> answers =
        sent.isEmpty()
            ? Collections.emptyIterator()
            : calls().submitAll(sent, Duration.ZERO).iterator();
    List<Optional<ClientException>> refusals = new ArrayList<>();
    for (Task task : tasks) {
      refusals.add(
          keys.refusal(task)
              .map(it ->
                  new ClientException(Reason.FAILED, it.getMessage(), true, true, "too-much", ""))
              .or(() -> answers.next().refusal().map(Failure::ofItem)));
    }
    return refusals;
  }

  private static int endOfBatch(List<Task> tasks, int first) {
    int end = first;
    for (long bytes = 0; end < tasks.size() && end - first < BATCH_TASKS && bytes < BATCH_BYTES; ) {
      bytes += tasks.get(end++).payload().length();
    }
    return end;
  }

  /** Submits a task and waits like {@link #result}. A short task needs only one request. */
  public TaskResult run(Task task, Duration timeout) {
    return start(task, it -> runIntercepted(it, timeout));
  }

  private TaskResult runIntercepted(Task task, Duration timeout) {
    TransactionWarning.check(task.kind());
    long startNanos = System.nanoTime();
    TaskView view =
        waitingFor(
            task.id(),
            () ->
                calls()
                    .submit(TraceHeaders.traced(task), Optional.of(TaskCalls.nextWait(timeout, 0)))
                    .value());
    Duration rest = timeout.minusNanos(System.nanoTime() - startNanos);
    return resultOf(
        view.status().terminal() || rest.isNegative() ? view : await(task.id(), rest), timeout);
  }

  /** Returns the present state of a task. */
  public TaskView task(String id) {
    return await(id, Duration.ZERO);
  }

  /** Waits for the end of a task, for at most {@code wait}, and returns its state at that time. */
  public TaskView await(String id, Duration wait) {
    return waitingFor(id, () -> calls().await(id, wait).value());
  }

  private static TaskView waitingFor(String id, Supplier<TaskView> wait) {
    Runnable end = TaskWaits.begin(id);
    try {
      return wait.get();
    } finally {
      end.run();
    }
  }

  /**
   * Waits for the result of a task. Fails if the task ends without a result, or is still open after
   * {@code timeout}.
   */
  public TaskResult result(String id, Duration timeout) {
    return resultOf(await(id, timeout), timeout);
  }

  /** Waits like {@link #result}, and returns only the bytes. */
  public byte[] awaitResult(String id, Duration timeout) {
    return result(id, timeout).value().toArray();
  }

  private static TaskResult resultOf(TaskView task, Duration timeout) {
    if (!task.status().terminal()) {
      throw new ClientException(
          Reason.TIMED_OUT,
          "task '%s' is still open after %s; wait again, or cancel it"
              .formatted(task.id(), timeout));
    } else if (task.result().isEmpty()) {
      String error = task.error().map(it -> ": " + it).orElse("");
      throw new ClientException(
          Reason.FAILED,
          "task '%s' has ended as %s%s".formatted(task.id(), task.status().text(), error));
    }
    return new TaskResult(task.id(), task.result().get(), task.peer(), task.attempt());
  }

  /** Returns what the task's handler has published last; empty if it has published nothing. */
  public <T> Optional<T> state(String id, Class<T> type) {
    return task(id).state().map(json -> MeshJson.read(json.toArray(), type));
  }

  /** Returns the published state as a generic type, such as a list of records. */
  public <T> Optional<T> state(String id, TypeReference<T> type) {
    return task(id).state().map(json -> MeshJson.read(json.toArray(), type.getType()));
  }

  /** Sends a signal without an id; see {@link Tasks#signal}. */
  public TaskView signal(String id, String name, byte[] value) {
    Reply<TaskView> task = new SignalCalls(client).send(OutgoingSignal.copyOf(id, name, value));
    if (SignalCalls.isRepeat(task.json())) {
      SignalFields.logRepeat(id, name);
    }
    return task.value();
  }

  /** Queues a signal once for each {@code signalId}; see {@link Tasks#queueSignal}. */
  public TaskView queueSignal(String id, String name, String signalId, byte[] value) {
    return new SignalCalls(client)
        .send(OutgoingSignal.copyOf(id, name, value).id(signalId))
        .value();
  }

  /**
   * Queues a signal, and waits for the handler's reply; empty if the wait is over. Fails with the
   * code {@code no-reply} if the task ends first, and {@code no-reply-yet} if it fails. See {@link
   * Tasks#request}.
   */
  public Optional<Bytes> request(
      String id, String name, String requestId, byte[] value, Duration wait) {
    return new SignalCalls(client)
        .request(OutgoingSignal.copyOf(id, name, value).id(requestId), wait)
        .value()
        .reply();
  }

  /** Queues a signal, and first starts its task if need be; see {@link Tasks#signalOrStart}. */
  public Tasks.Submitted signalOrStart(Task task, String name, String signalId, byte[] value) {
    return start(task, it -> signalOrStartIntercepted(it, name, signalId, value));
  }

  /** Signals or starts a task that has passed the interceptors already. */
  private Tasks.Submitted signalOrStartIntercepted(
      Task task, String name, String signalId, byte[] value) {
    TransactionWarning.check(task.kind());
    return new SignalCalls(client)
        .sendOrStart(
            NewTask.write(TraceHeaders.traced(task)),
            OutgoingSignal.copyOf(task.id(), name, value).id(signalId))
        .value();
  }

  /** Returns the events after a number, from any peer; see {@link Tasks#stream}. */
  public Tasks.StreamPage stream(String id, long after, Duration wait) {
    return new WorkflowCalls(client).stream(id, after, wait).value();
  }

  /** Returns a page of a kept task's history, from a position on; 0 is its beginning. */
  public TaskHistory history(String id, int from) {
    return new WorkflowCalls(client).wholeHistory(id, from);
  }

  /** Returns what a repair would do, and changes nothing. */
  public TaskRepair.Plan planRepair(String id, TaskRepair repair) {
    return new WorkflowCalls(client).planRepair(id, repair).value();
  }

  /** Repairs a task at most once, and returns what was done. */
  public TaskRepair.Plan repair(String id, TaskRepair repair) {
    return new WorkflowCalls(client).repair(id, repair).value();
  }

  /** Cancels an open task or a failed workflow, and returns its state; see {@link Tasks#cancel}. */
  public TaskView cancel(String id) {
    return calls().cancel(id).value();
  }

  /** Cancels a task unless it has ended, and returns its state; see {@link Tasks#cancelIfOpen}. */
  public TaskView cancelIfOpen(String id) {
    return calls().cancelIfOpen(id).value();
  }

  /** Runs a failed task again, and returns its new state; see {@link Tasks#retry}. */
  public TaskView retry(String id) {
    return calls().retryOnce(id).value();
  }

  /** Lets a blocked key go on without its failed head; see {@link Tasks#skip}. */
  public TaskView skip(String id) {
    return calls().skip(id).value();
  }

  /** Returns the state, the head and the queue of a key; see {@link Task#key}. */
  public KeyStatus key(String name) {
    return calls().key(name).value();
  }

  /** Returns the space of all states and blocked heads; empty below feature level 3. */
  public Optional<KeySpace> keySpace() {
    return Reply.of(client.get("/v1/counts"), Answers.Counts.class).value().keys();
  }

  /** Returns a page of keys with the sizes of their states; see {@link Tasks#keys}. */
  public KeyPage keys(KeySearch search) {
    return calls().keys(search).value();
  }

  /** Deletes the state of an idle key; see {@link Tasks#deleteKeyState}. */
  public void deleteKeyState(String key, long version) {
    calls().deleteKeyState(key, version);
  }

  /** Returns the present state of a task, with its payload and its times. */
  public TaskDetails describe(String id) {
    return details(calls().get(id).json());
  }

  private static TaskDetails details(JsonNode task) {
    return TaskCalls.details(task)
        .orElseThrow(() ->
            new ClientException(
                Reason.FAILED, "the peer sends no times of tasks; upgrade the mesh"));
  }

  /** Returns a page of the tasks that match, and a cursor if there are more. */
  public TaskPage search(TaskSearch search) {
    return readTasks(Urls.tasks(search));
  }

  /** Lists the stuck tasks; see {@link Tasks#searchStuck}. */
  public TaskPage searchStuck(TaskSearch search) {
    return readTasks(Urls.tasks(search) + Urls.onlyStuck(true));
  }

  private TaskPage readTasks(String path) {
    Page page = Page.read(client, path);
    return new TaskPage(page.items().valueStream().map(RemoteMesh::details).toList(), page.next());
  }

  /** Returns the numbers of tasks by kind and state. */
  public TaskCounts counts() {
    return Reply.of(client.get("/v1/counts"), TaskCounts.class).value();
  }

  /**
   * Returns the number of tasks in a group. Fails with {@code NOT_FOUND} if the mesh keeps none.
   */
  public TaskGroup group(String name) {
    return awaitGroup(name, Duration.ZERO);
  }

  /** Waits for the end of a group, for at most {@code wait}; see {@link Tasks#awaitGroup}. */
  public TaskGroup awaitGroup(String name, Duration wait) {
    return calls().awaitGroup(name, wait).value();
  }

  /** Cancels the open tasks of a group. Returns when they have ended, or no more of them end. */
  public TaskGroup cancelGroup(String name) {
    return calls().cancelGroup(name).value();
  }

  /** Keeps the tasks of a kind waiting, and returns all paused kinds; see {@link Tasks#pause}. */
  public List<String> pause(String kind) {
    return calls().setPaused(kind, true).value().paused();
  }

  /** Ends the pause of a kind, and returns the kinds that are still paused. */
  public List<String> resume(String kind) {
    return calls().setPaused(kind, false).value().paused();
  }

  /** Returns the paused kinds. */
  public List<String> paused() {
    return calls().paused().value().paused();
  }

  /** Lists the limits whose keys begin with a prefix; see {@link Tasks#listLimits}. */
  public LimitPage listLimits(String prefix, String after) {
    return calls().listLimits(prefix, after).value();
  }

  /** Sets a limit, also for the tasks that already wait; see {@link Tasks#setLimit}. */
  public LimitPage setLimit(Task.Limit limit) {
    return calls().setLimit(limit).value();
  }

  /** Lets the tasks that name a key follow their own limits again. Returns the key's limits. */
  public LimitPage resetLimit(String key) {
    return calls().resetLimit(key).value();
  }

  /** Sets how long the ended tasks of a kind are kept; see {@link Tasks#setRetention}. */
  public List<RetentionRule> setRetention(String kind, Optional<Duration> retention) {
    return new WorkflowCalls(client).setRetention(kind, retention).value().retentions();
  }

  /** Returns the kinds that have a retention of their own. */
  public List<RetentionRule> retentions() {
    return new WorkflowCalls(client).retentions().value().retentions();
  }

  private TaskCalls calls() {
    return new TaskCalls(client);
  }

  /** Returns the calls for tasks that run at set times. */
  public RemoteSchedules schedules() {
    return new RemoteSchedules(client, answer -> {});
  }

  /** Returns the calls that let a browser follow a stream or send a signal. */
  public RemotePasses passes() {
    return new RemotePasses(client);
  }

  // ---- the shared memory

  /** Returns a namespace of the shared memory, which exists as soon as something is in it. */
  public RemoteMemory memory(String namespace) {
    return new RemoteMemory(client, namespace, false, answer -> {});
  }

  /** Reads a value of the shared memory, linearizably. */
  public Optional<byte[]> get(String namespace, String key) {
    return memory(namespace).fetch(key, false).map(it -> it.body());
  }

  /** Writes a value at most once, and returns its version. */
  public long put(String namespace, String key, byte[] value) {
    return memory(namespace).put(key, value);
  }

  /** Watches the keys with a prefix, see {@link RemoteMemory#watch(String, Consumer)}. */
  public Watch watch(String namespace, String prefix, Consumer<MemoryChange> listener) {
    return memory(namespace).watch(prefix, listener);
  }

  /** Passes the changes after a {@linkplain MemoryChange#revision revision} to the listener. */
  public Watch watch(String namespace, String prefix, long since, Consumer<MemoryChange> listener) {
    return memory(namespace).watch(prefix, since, listener);
  }
}
