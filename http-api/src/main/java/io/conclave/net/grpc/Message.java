package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.collection.LazyList;
import io.conclave.net.grpc.MessageType.Field;
import io.conclave.reading.ValueLoader;
import io.conclave.reading.ValueReads;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * A protobuf message of a {@link MessageType}, whose generated subclass has the accessors. It is
 * mutable while one thread builds it. Unset fields read as 0, false or empty.
 *
 * <p>A message may be changed and sent again. It does not know the messages that contain it, so set
 * it in those again after a change.
 */
public abstract class Message {
  private final MessageType type;

  /**
   * The value of each field: a Long, Value or Message, or a list of them; null if it is not set.
   */
  final Object[] values;

  /** The encoded size, cached by {@link Protobuf}; -1 until it is computed. */
  long encodedBytes = -1;

  private boolean hasLazyList;
  private boolean hasList;

  /** The length of the values that may be on disk, apart from those in lazy lists. */
  private long storedBytes;

  /**
   * The message that this one was copied from by {@link #loading}, and that has its size; or null.
   */
  Message originalOrNull;

  /** The encoding cached by {@link #encode}, or null. */
  Bytes encoded;

  Message(MessageType type) {
    this.type = type;
    this.values = new Object[type.numbers.length];
  }

  public MessageType type() {
    return type;
  }

  /**
   * Whether it contains a {@link LazyList} or a value that may be on disk. It must then not be
   * encoded on an event loop: see {@link LongResponses}.
   */
  public boolean isLazy() {
    return hasLazyList || storedBytes > 0;
  }

  /** Whether it contains a {@link LazyList}. Then even measuring it may take long. */
  public boolean hasLazyList() {
    return hasLazyList;
  }

  /** Returns the length of the values that may be on disk, apart from those in lazy lists. */
  public long storedBytes() {
    return storedBytes;
  }

  /**
   * Returns this message with the bytes of its stored values, or null if {@code reads} does not
   * provide one of them. It must have no lazy list.
   */
  public Message withValuesOrNull(ValueReads reads) {
    if (storedBytes == 0) {
      return this;
    }
    Message copy = type.create();
    copy.hasList = hasList;
    for (int slot = 0; slot < values.length; slot++) {
      copy.values[slot] = withValuesOrNull(values[slot], reads);
      if (copy.values[slot] == null && values[slot] != null) {
        return null;
      }
    }
    return copy;
  }

  private Object withValuesOrNull(Object value, ValueReads reads) {
    return switch (value) {
      case Bytes bytes -> bytes;
      case Value stored -> reads.bytesOrNull(((KeyValue) this).key(), stored);
      case Message message -> message.withValuesOrNull(reads);
      case List<?> list -> {
        List<Object> loaded = new ArrayList<>(list.size());
        list.forEach(each -> loaded.add(withValuesOrNull(each, reads)));
        yield loaded.contains(null) ? null : loaded;
      }
      case null, default -> value;
    };
  }

  /** Returns a copy for an encoder, whose lists load their values as they are iterated. Blocks. */
  Message loading(ValueLoader ahead) {
    if (!isLazy()) {
      return this;
    }
    if (!hasList) {
      return loading(List.of(this), ahead).next();
    }
    Message copy = type.create();
    copy.originalOrNull = this;
    for (Field field : type.fields()) {
      Object value = valueOrNull(field);
      if (value instanceof Message message) {
        value = message.loading(ahead);
      } else if (value instanceof List<?> list && field.kind() == MessageType.Kind.MESSAGE) {
        value = new LazyList<>(list.size(), () -> loading(listAt(field.slot()), ahead));
      }
      copy.values[field.slot()] = value;
    }
    return copy;
  }

  private static Iterator<Message> loading(List<Message> list, ValueLoader ahead) {
    Iterator<Message> loaded =
        ahead.loaded(
            list.iterator(),
            each -> each.hasList ? 0 : each.storedBytes,
            Message::withValuesOrNull);
    // The iterator of LazyList.map would call itself through the loader. The JVM would then discard
    // its compiled code after the measuring, and interpret it for much of a long response.
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return loaded.hasNext();
      }

      @Override
      public Message next() {
        return loaded.next().loading(ahead);
      }
    };
  }

  /** Returns a copy in which one field is not set. */
  final Message copyWithout(int slot) {
    Message copy = type.create();
    for (Field field : type.fields()) {
      if (field.slot() != slot) {
        copy.values[field.slot()] = valueOrNull(field);
        copy.include(valueOrNull(field));
      }
    }
    return copy;
  }

  /**
   * Takes account of the lists and stored values in the value of a field. A switch over types is
   * slow until the JVM has optimized it.
   */
  private void include(Object value) {
    if (value instanceof Message message) {
      hasLazyList |= message.hasLazyList;
      hasList |= message.hasList;
      storedBytes += message.storedBytes;
    } else if (value instanceof Value content) {
      storedBytes += ValueReads.storedBytes(content);
    } else if (value instanceof LazyList) {
      hasLazyList = true;
      hasList = true;
    } else if (value instanceof List<?> list) {
      hasList = true;
      list.forEach(this::include);
    }
  }

  /** Returns the length of its binary form. */
  public long encodedBytes() {
    return Protobuf.size(this);
  }

  /**
   * Caches the encoding, for a message that is sent to many clients. The message must not change
   * any more.
   */
  public void encode() {
    encoded = Protobuf.encode(this);
  }

  /** Stores a parsed value: appends it to a repeated field, or replaces the value of any other. */
  void read(Field field, Object value) {
    forgetEncoding();
    if (field.inOneof()) {
      clearOneof();
    }
    if (!field.repeated()) {
      values[field.slot()] = value;
      return;
    }
    if (values[field.slot()] == null) {
      values[field.slot()] = new ArrayList<>();
    }
    @SuppressWarnings("unchecked") // only what was put there above
    List<Object> list = (List<Object>) values[field.slot()];
    list.add(value);
  }

  final void put(int slot, Object value) {
    values[slot] = value;
    forgetEncoding();
  }

  private void forgetEncoding() {
    encodedBytes = -1;
    encoded = null;
    originalOrNull = null;
  }

  /** Sets the value of a {@link KeyValue}, which may be on disk. */
  final void putValue(int slot, Value content) {
    storedBytes += ValueReads.storedBytes(content);
    put(slot, content);
  }

  /** Sets a message or a list, which may be lazy or contain values on disk. */
  final void putNested(int slot, Object value) {
    include(value);
    put(slot, value);
  }

  final boolean isSet(int slot) {
    return values[slot] != null;
  }

  final Object valueOrNull(int slot) {
    return values[slot];
  }

  final long numberAt(int slot) {
    return values[slot] instanceof Long number ? number : 0;
  }

  final Bytes bytesAt(int slot) {
    return values[slot] instanceof Bytes bytes ? bytes : Bytes.EMPTY;
  }

  @SuppressWarnings("unchecked") // the type of the field decides what is in its list
  final <T> List<T> listAt(int slot) {
    return values[slot] instanceof List<?> list ? (List<T>) list : List.of();
  }

  final Optional<Message> oneofMessage() {
    for (Field field : type.fields()) {
      if (field.inOneof() && valueOrNull(field) instanceof Message member) {
        return Optional.of(member);
      }
    }
    return Optional.empty();
  }

  final void clearOneof() {
    for (Field field : type.fields()) {
      if (field.inOneof()) {
        clear(field);
      }
    }
  }

  void clear(Field field) {
    put(field.slot(), null);
  }

  /** Returns a Long, Value or Message, or a list of them; null if the field is not set. */
  public Object valueOrNull(Field field) {
    return values[field.slot()];
  }
}
