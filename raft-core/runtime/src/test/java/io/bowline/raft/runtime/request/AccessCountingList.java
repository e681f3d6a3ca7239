package io.bowline.raft.runtime.request;

import java.util.AbstractList;
import java.util.List;

/// A list that counts element accesses, for testing algorithmic cost.
public final class AccessCountingList<T> extends AbstractList<T> {
  private final List<T> elements;
  public int accesses;

  public AccessCountingList(List<T> elements) {
    this.elements = elements;
  }

  @Override
  public T get(int index) {
    accesses++;
    return elements.get(index);
  }

  @Override
  public int size() {
    return elements.size();
  }
}
