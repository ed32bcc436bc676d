package dev.mesh.persistence.replicated;

import dev.mesh.protocols.Bytes;
import java.io.ByteArrayOutputStream;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.serialization.SerializerWithStringManifest;

/**
 * Serializes a {@link SliceOffset} so that it fits into the default tables of Pekko Projections.
 * These have 4 characters for {@code identifier:manifest}, and 189 bytes for the offset.
 *
 * <p>The first byte is 0. Two varints follow for each group: the distance from the previous group,
 * and the commit number. So an offset of up to 18 groups always fits. Earlier releases wrote the
 * offset's text, which never begins with a 0 byte, under a longer identifier. This class is
 * registered under both identifiers, and reads both forms.
 */
public final class SliceOffsetSerializer extends SerializerWithStringManifest {
  private static final String FORMAT = "1";
  private static final byte BINARY = 0;

  /** A byte of a varint has 7 bits of the number, lowest bits first, and says if more follow. */
  private static final int BITS = 7;

  private static final int MORE = 1 << BITS;

  private final int identifier;

  /** Called by Pekko with the serializer's name in {@code pekko.actor.serializers}. */
  public SliceOffsetSerializer(ExtendedActorSystem system, String name) {
    identifier = system.settings().config().getInt("pekko.actor.serialization-identifiers." + name);
  }

  @Override
  public int identifier() {
    return identifier;
  }

  @Override
  public String manifest(Object offset) {
    return FORMAT;
  }

  @Override
  public byte[] toBinary(Object offset) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(BINARY);
    long previous = 0;
    for (Map.Entry<Integer, Long> group : ((SliceOffset) offset).numbers().entrySet()) {
      writeVarint(group.getKey() - previous, out);
      writeVarint(group.getValue(), out);
      previous = group.getKey();
    }
    return out.toByteArray();
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
    if (!manifest.equals(FORMAT)) {
      throw new NotSerializableException(
          "an offset has format %s, but this version reads %s".formatted(manifest, FORMAT));
    }
    if (bytes.length == 0 || bytes[0] != BINARY) {
      return SliceOffset.parse(Bytes.wrap(bytes).asUtf8());
    }
    ByteBuffer in = ByteBuffer.wrap(bytes, 1, bytes.length - 1);
    SortedMap<Integer, Long> numbers = new TreeMap<>();
    long group = 0;
    while (in.hasRemaining()) {
      group += readVarint(in);
      numbers.put(Math.toIntExact(group), readVarint(in));
    }
    return new SliceOffset(numbers);
  }

  private static void writeVarint(long value, ByteArrayOutputStream out) {
    long rest = value;
    while (rest >>> BITS != 0) {
      out.write((int) rest | MORE);
      rest >>>= BITS;
    }
    out.write((int) rest);
  }

  private static long readVarint(ByteBuffer in) throws NotSerializableException {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE && in.hasRemaining(); shift += BITS) {
      byte next = in.get();
      value |= (long) (next & (MORE - 1)) << shift;
      if ((next & MORE) == 0) {
        return value;
      }
    }
    throw new NotSerializableException(
        "an offset of %d bytes is cut off or damaged; check the width of its column"
            .formatted(in.capacity()));
  }
}
