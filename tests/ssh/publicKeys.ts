/** Public keys that ssh-keygen has made, with the fingerprints that it prints for them. */
export const ed25519 = {
  public: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFcLsPsDv78VJtYFc5cAp4D8l/HvZmT8EqvTir0MhMyj",
  fingerprint: "SHA256:rGlQNYnz2vTPPZ3SsJYxwFoVr+NBzD3TrhDdL5ufooU",
};
export const other = {
  public: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAILWYk/nQ349GJF1Gx3Tu2Q1vj/2cMhL8dxujj3BQ6Woc",
  fingerprint: "SHA256:FS9ypqbcaQTOfQtGc6MJ+fb6ylNkwMgF+1kpdoH4n50",
};
export const rsa = {
  public:
    "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQDXzwB4Ei7xgRc26wHCCyNTjJrYaSW+10O7IvTLn6rZTY9YJ+tIjxxhZhv0IZELSh9Xi+hUPQUY9YHWYaEyujALtO9vDFsJh/SiSRCtpKmUXRDZYJNgwFJ6V9EV/Kfct091/uOucB6dqk92hpWDqgDWh7TFb+sV3RDBah0CY6N2ZzKKJoWT8CFdO6MtjU6/tsdskhMnq9OD+4sKVSTrqCrhYrI7/AjxrBMqG2AJzNmz5OVhhaTHz3pVOyWQ/1PuMwAmUwn4U3wEVx4gCclLPst2FohFEWTsAaReya/UV7gFUTrBNzRtjqSugg1iuaBA+3s5cDdi+s0sTDBOo7KMbcu5",
  fingerprint: "SHA256:F6h+oeBlRtU0l2kXd5R/d724QMgmgDbBdUaSuwcFzG8",
};
export const ecdsa256 = {
  public:
    "ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBHpWV79dwGlJLe1OHfQpXa2rracBo1Lw8yWDAMcNy3zoG+rEY8msxz0WNwHATTNSDst1BWW94xizAIHXezKFY8E=",
  fingerprint: "SHA256:j3wGmzir6T1bbcjPhm0R5jZvOKUWgZAo30K/vofBajE",
};
export const ecdsa384 = {
  public:
    "ecdsa-sha2-nistp384 AAAAE2VjZHNhLXNoYTItbmlzdHAzODQAAAAIbmlzdHAzODQAAABhBOFY/eeXlgDLdMKuAKGSIdJktEpNL4JRHwjVt1ZDv2dJaDgMd2KEV6g7FyCjKd3Es/ulalfSJz3E7y/E31HHKAHD1Jot60T+qEDXIbuhxT4vbmY2tuYuoHQu5Kv08o6gwA==",
  fingerprint: "SHA256:Frinrf18WhRBF+pUyfbxFxwlUjFCe8Jrnmqk0AaT+oo",
};
export const ecdsa521 = {
  public:
    "ecdsa-sha2-nistp521 AAAAE2VjZHNhLXNoYTItbmlzdHA1MjEAAAAIbmlzdHA1MjEAAACFBAD6HZAuou56zJHz3yQe6aRHJ2HY3d1nwfTgyk13H/ZIM6Jssq9J2YJjHJpNb9Bg0FZvaM36Y0tIHToC5FvnQbgJLwBwzsWijBL9+jO8+1eoA0i4ys+ADkeDmaI0t1EGjuN6fKKR6KI046QCO7QbXj2m/FpzZonN4CJj45vHVB/+CrSptw==",
  fingerprint: "SHA256:BjyljIGk2G3o7vuLLExZfV4SCVwjzeoSXKJNFZizADk",
};
