package dev.mesh.client.operator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.mesh.client.EventStream;
import dev.mesh.client.MeshClient;
import dev.mesh.client.Reply;
import dev.mesh.client.Urls;
import dev.mesh.wire.Wire;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The operator's commands over HTTP. A call blocks, and fails as {@link MeshClient} says. A {@code
 * peer} is an id; {@link #drain} and {@link #leave} also take a name. Thread-safe.
 */
public record RemoteOperator(MeshClient client) {
  private static final String ZONE = "/v1/consensus/leaders/zone";
  private static final String SEAL = "/v1/seal";
  private static final String APPROVAL = "/v1/trust/approval";
  private static final String HOLD = "/v1/upgrade/hold";

  public Reply<Health> health() {
    return Reply.of(client.get("/v1/health"), Health.class);
  }

  public Reply<Status> status() {
    return Reply.of(client.get("/v1/status"), Status.class);
  }

  public Reply<WorkOverview> overview() {
    return Reply.of(client.get("/v1/overview"), WorkOverview.class);
  }

  /** Returns the kinds of which the mesh has tasks; for a team's token, only the team's kinds. */
  public List<String> kinds() {
    return client.get("/v1/counts").path("kinds").findValuesAsText("kind");
  }

  public List<Reply<PeerInfo>> peers() {
    return Reply.each(client.get("/v1/peers"), PeerInfo.class);
  }

  public Reply<Done.PeerChange> drain(String peer, boolean isDrained) {
    JsonNode body = object().put("undo", !isDrained);
    return Reply.of(client.post(path("/v1/peers/%s/drain", peer), body), Done.PeerChange.class);
  }

  public Reply<WorkerList> workers() {
    return Reply.of(client.get("/v1/workers"), WorkerList.class);
  }

  public Reply<Done.WorkerChange> drainWorker(String worker, boolean isDrained) {
    String path = path("/v1/workers/%s/drain", worker);
    return Reply.of(
        isDrained ? client.post(path, object()) : client.delete(path), Done.WorkerChange.class);
  }

  public Reply<TaskBids> bids(String task) {
    return Reply.of(client.get(path("/v1/tasks/%s/bids", task)), TaskBids.class);
  }

  public Reply<Done.PeerChange> leave(String peer) {
    return Reply.of(client.post(path("/v1/peers/%s/leave", peer), object()), Done.PeerChange.class);
  }

  public Reply<Done.Forgotten> forget(List<String> peers) {
    String ids = peers.stream().map(Urls::encode).collect(Collectors.joining(","));
    return Reply.of(client.post("/v1/peers/" + ids + "/forget", object()), Done.Forgotten.class);
  }

  public List<Reply<GroupInfo>> groups() {
    return Reply.each(client.get("/v1/consensus"), GroupInfo.class);
  }

  public List<Reply<GroupInfo.Evidence>> evidence() {
    return Reply.each(client.get("/v1/consensus/evidence"), GroupInfo.Evidence.class);
  }

  public Reply<Done.GroupChange> add(String group, String peer) {
    return change(path("/v1/consensus/%s/members", group), "add", peer);
  }

  public Reply<Done.GroupChange> remove(String group, String peer) {
    return change(path("/v1/consensus/%s/members", group), "remove", peer);
  }

  public Reply<Done.GroupChange> transfer(String group, String peer) {
    return change(path("/v1/consensus/%s/transfer", group), "to", peer);
  }

  private Reply<Done.GroupChange> change(String path, String field, String peer) {
    return Reply.of(client.post(path, object().put(field, peer)), Done.GroupChange.class);
  }

  public Reply<Done.Note> unpin(String group) {
    return Reply.of(client.delete(path("/v1/consensus/%s/transfer", group)), Done.Note.class);
  }

  public Reply<Done.Note> preferZone(Optional<String> zone) {
    JsonNode answer =
        zone.isPresent() ? client.put(ZONE, object().put("zone", zone.get())) : client.delete(ZONE);
    return Reply.of(answer, Done.Note.class);
  }

  public Reply<Leaders> leaders() {
    return Reply.of(client.get("/v1/consensus/leaders"), Leaders.class);
  }

  public Reply<Trust> trust() {
    return Reply.of(client.get("/v1/trust"), Trust.class);
  }

  public Reply<Trust.Listing> trustList() {
    return Reply.of(client.get("/v1/trust/list"), Trust.Listing.class);
  }

  public Reply<Trust> approveTrustList(String list) {
    return Reply.of(client.put(APPROVAL, Wire.write(new Trust.Listing(list))), Trust.class);
  }

  public Reply<Trust> withdrawApproval() {
    return Reply.of(client.delete(APPROVAL), Trust.class);
  }

  public Reply<Trust.NextKey> nextPbftKey() {
    return Reply.of(client.post("/v1/trust/next-key", object()), Trust.NextKey.class);
  }

  public Reply<Upgrade> upgrade() {
    return Reply.of(client.get("/v1/upgrade"), Upgrade.class);
  }

  public Reply<Upgrade> holdLevel(boolean isHeld) {
    return Reply.of(isHeld ? client.post(HOLD, object()) : client.delete(HOLD), Upgrade.class);
  }

  public Reply<Done.Discarded> discard(String task) {
    JsonNode answer = client.post(path("/v1/tasks/%s/discard", task), object());
    return Reply.of(answer, Done.Discarded.class);
  }

  /** Makes a token. The request is not repeated, because only its answer has the secret. */
  public Reply<Token> addToken(String name, String role, TokenScope scope, Optional<Duration> ttl) {
    JsonNode body = Wire.write(new TokenScope.Request(name, Optional.of(role), ttl, scope));
    return Reply.of(client.postOnce("/v1/tokens", body), Token.class);
  }

  /** Gives a token a new secret. Like {@link #addToken}, the request is not repeated. */
  public Reply<Token> rotateToken(String name, Token.Rotation how) {
    return Reply.of(
        client.postOnce(path("/v1/tokens/%s/rotate", name), Wire.write(how)), Token.class);
  }

  public List<Reply<TokenScope.Listed>> tokens() {
    return Reply.each(client.get("/v1/tokens"), TokenScope.Listed.class);
  }

  public Reply<Done.Revoked> revokeToken(String name) {
    return Reply.of(client.delete(path("/v1/tokens/%s", name)), Done.Revoked.class);
  }

  public List<Reply<Quota>> quotas() {
    return Reply.each(client.get("/v1/quotas").path("quotas"), Quota.class);
  }

  public Reply<Quota> setQuota(String team, Quota.Request change) {
    return Reply.of(client.put(path("/v1/quotas/%s", team), Wire.write(change)), Quota.class);
  }

  public Reply<Done.Revoked> revokeKey(String name) {
    return Reply.of(client.delete(path("/v1/keys/%s", name)), Done.Revoked.class);
  }

  /** Returns the peer's events after an id, or all that the peer keeps. */
  public EventStream events(
      Optional<Long> after,
      boolean follows,
      Consumer<Reply<Event>> onEvent,
      Consumer<Reply<Event.Missed>> onMissed) {
    return new EventStream(
        client,
        "/v1/events?follow=" + follows + after.map(id -> "&after=" + id).orElse(""),
        (name, data) -> {
          if (name.equals(Event.Missed.NAME)) {
            onMissed.accept(Reply.of(data, Event.Missed.class));
          } else {
            onEvent.accept(Reply.of(data, Event.class));
          }
        });
  }

  /** Begins a backup, and returns its manifest, whose record is in the peer's library. */
  public <T extends Record> T beginBackup(Class<T> manifest) {
    return Reply.of(client.post("/v1/backups", object()), manifest).value();
  }

  public SealState sealState() {
    return Reply.of(client.get(SEAL), SealState.class).value();
  }

  /** Stops the awards of tasks, for a final backup. */
  public SealState drainForSeal() {
    return Reply.of(client.post(SEAL + "/drain", object()), SealState.class).value();
  }

  /** Stops all writes, for a final backup. */
  public SealState seal() {
    return Reply.of(client.post(SEAL, object()), SealState.class).value();
  }

  public SealState unseal() {
    return Reply.of(client.delete(SEAL), SealState.class).value();
  }

  /** Returns a chunk of a file in a peer's checkpoint. */
  public byte[] readBackup(String id, String peer, String file, long offset) {
    String query = "?peer=" + peer + "&file=" + file + "&offset=" + offset;
    return client.read(path("/v1/backups/%s", id) + query).body();
  }

  public void endBackup(String id) {
    client.delete(path("/v1/backups/%s", id));
  }

  /** Returns snapshots of the pBFT groups with these names, or of all if none is named. */
  public byte[] backUpPbft(List<String> groups) {
    String query = groups.stream().map(it -> path("group=%s", it)).collect(Collectors.joining("&"));
    return client.read("/v1/backups/pbft?" + query).body();
  }

  private static String path(String template, String name) {
    return template.formatted(Urls.encode(name));
  }

  private static ObjectNode object() {
    return JsonNodeFactory.instance.objectNode();
  }
}
