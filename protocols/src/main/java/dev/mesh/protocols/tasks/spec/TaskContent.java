package dev.mesh.protocols.tasks.spec;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.placement.Requirement;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.Tags;
import java.util.Optional;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import java.util.zip.Checksum;

/**
 * The part of a task that its submitter defines. The submitting peer encodes it, and replicas store
 * the bytes unchanged.
 *
 * @param digest a checksum that detects a different task with the same id
 * @param spec the binary form of a {@link TaskSpec}
 * @param payload the input of the handler
 */
public record TaskContent(long digest, Bytes spec, Bytes payload) {

  private static final long UNKNOWN_DIGEST = 0;

  /** Returns the content of an ended task that was imported without its payload. */
  public static TaskContent withUnknownPayload(Bytes spec) {
    return new TaskContent(UNKNOWN_DIGEST, spec, Bytes.EMPTY);
  }

  public static TaskContent of(TaskSpec spec, Bytes payload) {
    return of(spec, payload, Optional.empty());
  }

  /**
   * Encodes a task. The trace and the headers are not part of the digest, because a repeated
   * submission comes from another request.
   */
  public static TaskContent of(TaskSpec spec, Bytes payload, Optional<Trace> trace) {
    long digest =
        (digest(new CRC32C(), spec, payload) << Integer.SIZE) | digest(new CRC32(), spec, payload);
    return new TaskContent(digest, spec.toBytes(trace), payload);
  }

  /**
   * Computes a checksum that leaves out the start time and the deadline. A deadline that was given
   * as a duration differs each time that the same task is submitted.
   */
  private static long digest(Checksum sum, TaskSpec spec, Bytes payload) {
    sum.update(spec.priority());
    sum.update(spec.retries());
    sum.update(spec.requirement().toArray());
    sum.update(payload.buffer());
    if (!spec.after().isEmpty()) {
      sum.update(spec.after().toBytes().buffer());
    }
    spec.limit().ifPresent(limit -> sum.update(Bytes.utf8(digestText(limit)).buffer()));
    spec.group().ifPresent(group -> sum.update(Bytes.utf8(group).buffer()));
    if (spec.attempts().hasTimes()) {
      sum.update(spec.attempts().timesToBytes().buffer());
    }
    sum.update(spec.metadata().toArray());
    if (!spec.queueing().isEmpty()) {
      sum.update(spec.queueing().toBytes().buffer());
    }
    if (!spec.tags().given().isEmpty()) {
      sum.update(Tags.of(spec.tags().given()).toBytes().buffer());
    }
    return sum.getValue();
  }

  /** Returns whether this content comes from {@link #withUnknownPayload}. */
  public boolean isPayloadUnknown() {
    return digest == UNKNOWN_DIGEST;
  }

  /** Returns whether a submission may repeat this task. Without a digest, the kind decides. */
  public boolean mayBeRepeatedBy(TaskContent submitted) {
    return isPayloadUnknown()
        ? readKind().equals(submitted.readKind())
        : digest == submitted.digest;
  }

  /** Returns the text that stands for a limit in digests. Digests are stored: do not change it. */
  private static String digestText(Limit limit) {
    String start = "Limit[key=" + limit.key() + ", max=" + limit.max();
    return start + ", perMillis=" + limit.perMillis() + "]";
  }

  public TaskSpec readSpec() {
    return TaskSpec.readFrom(new BinaryReader(spec));
  }

  public String readKind() {
    return Requirement.kindOf(readSpec().requirement());
  }

  public Optional<Trace> readTrace() {
    return TaskSpec.readTrace(spec);
  }

  public boolean hasPredecessors() {
    return TaskSpec.hasPredecessors(spec);
  }

  /** Returns the name of the task's group, if it has one. */
  public Optional<String> readGroup() {
    return TaskSpec.hasGroup(spec) ? readSpec().group() : Optional.empty();
  }

  public Queueing readQueueing() {
    return TaskSpec.hasQueueingOrTags(spec) ? readSpec().queueing() : Queueing.NONE;
  }

  public Tags readTags() {
    return TaskSpec.hasQueueingOrTags(spec) ? readSpec().tags() : Tags.NONE;
  }

  public Headers readHeaders() {
    return TaskSpec.hasHeaders(spec) ? readSpec().headers() : Headers.NONE;
  }

  /** Returns the task with the tags that its handler has set. The digest stays. */
  public TaskContent with(Tags tags) {
    return new TaskContent(digest, readSpec().with(tags).toBytes(readTrace()), payload);
  }

  /** Returns the same payload and trace under another spec. */
  public TaskContent with(TaskSpec other) {
    return of(other, payload, readTrace());
  }

  public Bytes readMetadata() {
    return TaskSpec.hasMetadata(spec) ? readSpec().metadata() : Bytes.EMPTY;
  }

  public TaskContent withoutPayload() {
    return new TaskContent(digest, spec, Bytes.EMPTY);
  }

  /** Returns whether the payload is the one that was submitted, and was not dropped since. */
  public boolean hasPayload() {
    return !payload.isEmpty() || of(readSpec(), payload).digest == digest;
  }

  public TaskContent copy() {
    return new TaskContent(digest, Bytes.wrap(spec.toArray()), Bytes.wrap(payload.toArray()));
  }

  /** Returns the number of bytes. */
  public int length() {
    return spec.length() + payload.length();
  }

  public void writeTo(BinaryWriter out) {
    out.i64(digest).bytes(spec).bytes(payload);
  }

  public static TaskContent readFrom(BinaryReader in) {
    long digest = in.i64();
    Bytes spec = in.bytes();
    return new TaskContent(digest, spec, in.bytes());
  }

  /** Works like {@link #readFrom}, and refuses a specification that this build cannot read. */
  public static TaskContent readChecked(BinaryReader in) {
    TaskContent content = readFrom(in);
    TaskSpec.checkReadable(content.spec());
    return content;
  }
}
