package com.example.visits;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class VisitsTest {
  @Test
  void countsAVisitWithoutACluster() {
    var visits = Visits.SERVICE.inMemory();
    visits.call(Visits.VISIT, "ada");
    assertEquals(1, visits.call(Visits.COUNT, "ada"));
  }
}
