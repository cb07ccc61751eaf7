def majority(size):
    return size // 2 + 1
