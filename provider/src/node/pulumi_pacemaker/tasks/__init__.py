"""The agents of gracePeriod and autoDrain."""
