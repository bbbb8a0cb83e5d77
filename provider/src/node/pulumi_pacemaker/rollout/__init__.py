"""Changes the files of a running Postfix, so that a message meets the old configuration or the new one."""
