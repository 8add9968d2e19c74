"""A worker of release 0.4.0 starts this module for each new process. It must not run with newer code."""

import sys

if __name__ == "__main__":
    sys.exit("baton-client was upgraded while this worker was running: restart the worker")
