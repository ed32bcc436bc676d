package dev.mesh.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.mesh.task.KeyPage;
import dev.mesh.task.KeySearch;
import dev.mesh.task.KeyStatus;
import dev.mesh.task.LimitPage;
import dev.mesh.task.Task;
import dev.mesh.task.TaskDetails;
import dev.mesh.task.TaskGroup;
import dev.mesh.task.TaskSearch;
import dev.mesh.task.TaskView;
import dev.mesh.task.json.Answers;
import dev.mesh.task.json.NewTask;
import dev.mesh.task.json.Place;
import dev.mesh.task.json.Requests;
import dev.mesh.task.json.StepFields;
import dev.mesh.wire.Refusal;
import dev.mesh.wire.Wire;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apiguardian.api.API;

/**
 * The routes of tasks, groups and kinds, for {@link RemoteMesh} and the command line. A task to
 * submit is the JSON of a {@link dev.mesh.task.json.NewTask}, and must have an id. Large values are
 * uploaded first. Thread-safe.
 */
@API(status = API.Status.INTERNAL)
public record TaskCalls(MeshClient client, boolean resolvesValues) {

  private static final System.Logger LOG = System.getLogger(RemoteMesh.class.getName());
  private static final String TASKS = "/v1/tasks";

  /** The longest wait of one request. It is short, so that a dead peer is noticed soon. */
  static final Duration MAX_POLL = Duration.ofSeconds(20);

  public TaskCalls {
    client = client.withReferences();
  }

  public TaskCalls(MeshClient client) {
    this(client, true);
  }

  /** Returns calls whose answers keep the references of large values. */
  public TaskCalls withReferences() {
    return new TaskCalls(client, false);
  }

  public ValueCalls values() {
    return new ValueCalls(client);
  }

  /**
   * One answer of several: a task, or the reason why there is none.
   *
   * @param json the answer as it came
   */
  public record Item(Optional<Reply<TaskView>> task, Optional<Refusal> refusal, JsonNode json) {

    /** A failed task has an {@code error}, too, so the status tells the two apart. */
    private static Item of(JsonNode json) {
      return json.has("status")
          ? new Item(Optional.of(viewIn(json)), Optional.empty(), json)
          : new Item(Optional.empty(), Optional.of(Reply.of(json, Refusal.class).value()), json);
    }
  }

  /** Submits a task. For a new one, the answer has only the id and the status. */
  public Reply<TaskView> submit(JsonNode task) {
    return submitStored(values().storePayload(task), Optional.empty());
  }

  /** Submits a task, and waits for its end with one request. */
  public Reply<TaskView> submit(JsonNode task, Duration wait) {
    return submitStored(values().storePayload(task), Optional.of(wait));
  }

  Reply<TaskView> submit(Task task, Optional<Duration> wait) {
    return submitStored(NewTask.write(values().storePayload(task)), wait);
  }

  private Reply<TaskView> submitStored(JsonNode task, Optional<Duration> wait) {
    JsonNode answer =
        client.post(TASKS + query(List.of(task), wait), task, wait.orElse(Duration.ZERO));
    logWarning(List.of(answer));
    return view(answer);
  }

  /** Logs the first warning among the answers to submissions, such as that of an ignored tenant. */
  private static void logWarning(List<JsonNode> answers) {
    answers.stream()
        .filter(it -> it.hasNonNull("warning"))
        .findFirst()
        .ifPresent(it ->
            LOG.log(
                Level.WARNING,
                "task ''{0}'': {1}",
                it.path("id").asText(),
                it.get("warning").asText()));
  }

  /** Returns the query of a request that submits these tasks. */
  static String query(List<JsonNode> tasks, Optional<Duration> wait) {
    StringJoiner query = new StringJoiner("&", "?", "").setEmptyValue("");
    wait.ifPresent(it -> query.add("wait=" + it));
    if (anyHas("tags", tasks)) {
      query.add(NewTask.TAGGED + "=true");
    }
    if (anyHas(NewTask.HEADERS, tasks)) {
      query.add(NewTask.WITH_HEADERS + "=true");
    }
    if (tasks.stream().anyMatch(it -> it.hasNonNull(NewTask.AGAIN))) {
      query.add(NewTask.WITH_AGAIN + "=true");
    }
    return query.toString();
  }

  static boolean anyHas(String field, List<JsonNode> tasks) {
    return tasks.stream().map(it -> it.path(field)).anyMatch(it -> it.isObject() && !it.isEmpty());
  }

  /**
   * Submits tasks with one request.
   *
   * @param wait how long the peer waits for their ends; with zero, only ids and statuses come back
   */
  public List<Item> submitAll(List<? extends JsonNode> tasks, Duration wait) {
    List<JsonNode> sent = new ArrayList<>();
    SortedMap<Integer, JsonNode> refused = new TreeMap<>();
    for (int i = 0; i < tasks.size(); i++) {
      try {
        sent.add(values().storePayload(tasks.get(i)));
      } catch (ClientException e) {
        if (e.reason() != ClientException.Reason.INVALID) {
          throw e;
        }
        Refusal why =
            new Refusal(
                e.code().orElse("invalid"), e.getMessage(), Optional.empty(), Optional.empty());
        refused.put(i, Wire.write(why).put("id", NewTask.idOf(tasks.get(i))));
      }
    }
    String path = TASKS + query(sent, Optional.of(wait).filter(it -> !it.isZero()));
    List<JsonNode> answers = new ArrayList<>(client.postLines(path, sent));
    logWarning(answers);
    refused.forEach(answers::add);
    return answers.stream().map(it -> resolved(it, Item::of)).toList();
  }

  /** Returns a task at once. From 0.3 on, the answer also has the {@link #details}. */
  public Reply<TaskView> get(String id) {
    return view(client.get(path(id)));
  }

  /** Returns up to 100 tasks without their histories, when all have ended or the wait is over. */
  public List<Item> getAll(List<String> ids, Duration wait) {
    String names = ids.stream().map(Urls::encode).collect(Collectors.joining(","));
    JsonNode tasks = client.get(TASKS + "?ids=" + names + "&wait=" + wait, wait);
    return tasks.valueStream().map(it -> resolved(it, Item::of)).toList();
  }

  /** Returns a task when it has ended, or after {@code wait}. */
  public Reply<TaskView> await(String id, Duration wait) {
    return poll(path(id), wait, this::viewWithoutLargePayload, task -> task.status().terminal());
  }

  /** Returns the details in an answer of {@link #get} or of a list; empty in any other. */
  public static Optional<TaskDetails> details(JsonNode task) {
    return Optional.of(task)
        .filter(it -> it.has("submitted"))
        .map(it ->
            StepFields.withUnread(Reply.of(StepFields.toSteps(it), TaskDetails.class).value(), it));
  }

  public Answers.Handler handler(String id) {
    return Reply.of(client.get(path(id) + "/handler"), Answers.Handler.class).value();
  }

  public Reply<TaskView> cancel(String id) {
    return view(client.deleteWithoutWait(path(id)));
  }

  public Reply<TaskView> cancelIfOpen(String id) {
    return view(client.deleteWithoutWait(path(id) + "?ifOpen=true"));
  }

  /** Runs a failed task again. The request is repeated if its outcome is unknown. */
  public Reply<TaskView> retry(String id) {
    return view(post(path(id) + "/retry"));
  }

  /** Runs a failed task again, at most once. */
  Reply<TaskView> retryOnce(String id) {
    return view(client.writeForJson("POST", path(id) + "/retry", new byte[0]));
  }

  /**
   * Returns a page of tasks with their {@link #details}.
   *
   * @param since a time, or a duration before the peer's present time; so is {@code until}
   */
  public Page list(TaskSearch search, Optional<String> since, Optional<String> until) {
    return list(search, since, until, "");
  }

  /**
   * Does the same with further filters from {@link Urls}. A page with a cursor may then be short or
   * empty.
   */
  public Page list(
      TaskSearch search, Optional<String> since, Optional<String> until, String filters) {
    String times = parameter("&since=", since) + parameter("&until=", until);
    return Page.read(client, Urls.tasks(search) + times + filters);
  }

  static String parameter(String start, Optional<String> value) {
    return value.map(it -> start + Urls.encode(it)).orElse("");
  }

  // ---- keys and tenants

  public Reply<KeyStatus> key(String name) {
    return Reply.of(
        client.get("/v1/serial-keys/" + Urls.encode(Task.checkKey(name))), KeyStatus.class);
  }

  public Reply<KeyPage> keys(KeySearch search) {
    String query =
        "?prefix=%s&largestFirst=%s&limit=%s"
            .formatted(Urls.encode(search.prefix()), search.isLargestFirst(), search.limit());
    return Reply.of(
        client.get("/v1/serial-keys" + query + parameter("&after=", search.after())),
        KeyPage.class);
  }

  public JsonNode deleteKeyState(String key, long version) {
    return client.delete(
        "/v1/serial-keys/%s/state?version=%s".formatted(Urls.encode(Task.checkKey(key)), version));
  }

  public Reply<Answers.BlockedKeys> blockedKeys() {
    return Reply.of(client.get("/v1/blocked-keys"), Answers.BlockedKeys.class);
  }

  public Reply<TaskView> skip(String id) {
    return view(post(path(id) + "/skip"));
  }

  public Reply<Answers.Tenants> tenants() {
    return Reply.of(client.get("/v1/tenants"), Answers.Tenants.class);
  }

  // ---- groups and kinds

  /** Returns a group when all its tasks have ended, or after {@code wait}. */
  public Reply<TaskGroup> awaitGroup(String name, Duration wait) {
    return poll(
        groupPath(name), wait, it -> Reply.of(it, TaskGroup.class), group -> group.open() == 0);
  }

  /** Repeats a cancel as long as it gets on, because a peer answers before a large one is over. */
  public Reply<TaskGroup> cancelGroup(String name) {
    int before = Integer.MAX_VALUE;
    while (true) {
      Reply<TaskGroup> group = Reply.of(client.delete(groupPath(name)), TaskGroup.class);
      if (group.value().open() == 0 || group.value().open() >= before) {
        return group;
      }
      before = group.value().open();
    }
  }

  /** Records the beginning or the end of a job, and runs its hook. Returns a warning, if any. */
  public Optional<String> markJob(String group, boolean hasEnded) {
    JsonNode answer = post(groupPath(group) + (hasEnded ? "/end" : "/begin"));
    return Reply.of(answer, Answers.Milestone.class).value().warning();
  }

  public Reply<LimitPage> listLimits(String prefix, String after) {
    String query =
        "?after=" + Urls.encode(after) + (prefix.isEmpty() ? "" : "&prefix=" + Urls.encode(prefix));
    return Reply.of(client.get("/v1/limits" + query), LimitPage.class);
  }

  public Reply<LimitPage> setLimit(Task.Limit limit) {
    JsonNode body = Wire.write(new Requests.LimitNumbers(limit.max(), limit.per()));
    return Reply.of(client.put("/v1/limits/" + Urls.encode(limit.key()), body), LimitPage.class);
  }

  public Reply<LimitPage> resetLimit(String key) {
    return Reply.of(
        client.delete("/v1/limits/" + Urls.encode(Task.Limit.of(key, 1).key())), LimitPage.class);
  }

  public Reply<Answers.Paused> paused() {
    return Reply.of(client.get("/v1/kinds"), Answers.Paused.class);
  }

  public Reply<Answers.Paused> setPaused(String kind, boolean isPaused) {
    String path = "/v1/kinds/" + Urls.encode(kind) + (isPaused ? "/pause" : "/resume");
    return Reply.of(post(path), Answers.Paused.class);
  }

  private <T> Reply<T> poll(
      String path, Duration wait, Function<JsonNode, Reply<T>> read, Predicate<T> isFinal) {
    return poll(wait, next -> read.apply(client.get(path + "?wait=" + next, next)), isFinal);
  }

  /** Divides a wait into requests. */
  static <T> Reply<T> poll(Duration wait, Function<Duration, Reply<T>> ask, Predicate<T> isFinal) {
    long startNanos = System.nanoTime();
    Duration next = nextWait(wait, 0);
    while (true) {
      Reply<T> answer = ask.apply(next);
      next = nextWait(wait, System.nanoTime() - startNanos);
      if (isFinal.test(answer.value()) || next.isZero()) {
        return answer;
      }
    }
  }

  /** Returns how long the next request of a wait may take. */
  static Duration nextWait(Duration wait, long passedNanos) {
    Duration rest = wait.minusNanos(passedNanos).truncatedTo(ChronoUnit.MILLIS);
    return rest.isNegative() ? Duration.ZERO : Collections.min(List.of(rest, MAX_POLL));
  }

  private JsonNode post(String path) {
    return client.post(path, MeshClient.MAPPER.createObjectNode());
  }

  Reply<TaskView> view(JsonNode json) {
    return resolved(json, TaskCalls::viewIn);
  }

  /** Reads a task, and leaves the references of large values as they are. */
  public static Reply<TaskView> viewIn(JsonNode json) {
    return new Reply<>(
        StepFields.withUnread(Reply.of(StepFields.toSteps(json), TaskView.class).value(), json),
        json);
  }

  /** Reads the answer to a wait, which has a payload only if the wait was zero. */
  private Reply<TaskView> viewWithoutLargePayload(JsonNode json) {
    Place.in(json, "").stream()
        .filter(it -> it.field().equals("payload"))
        .forEach(it -> it.holder().remove(it.field()));
    return view(json);
  }

  private <T> T resolved(JsonNode task, Function<JsonNode, T> read) {
    return resolvesValues ? values().resolve(task, read) : read.apply(task);
  }

  static String path(String id) {
    return TASKS + "/" + Urls.encode(id);
  }

  private static String groupPath(String name) {
    return "/v1/groups/" + Urls.encode(name);
  }
}
