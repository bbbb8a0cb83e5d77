/** Location rules and the verdicts on them. tests/cluster/config/invalidInputs.test.ts compares these with those of pcs. */

export const validRules = [
  "#uname EQ node-01 AND (DEFINED rack OR pingd GT INTEGER -1)",
  "state eq OR",
  "load lt number 2.5e1 and kernel gte version 6.1.0",
  "DATE-SPEC hours=0-23 weekdays=1-5",
  "date-spec hours=22-23 or date-spec hours=0-6",
  "date-spec years=2027 months=12 monthdays=31 minutes=0-29",
  "DATE GT 2028-02-29",
  "date lt 2027-12-31T18:00:00+02:00",
  "date lt 20271231T1800Z",
  "date lt 2027-365",
  "date lt 2026-W53-7",
  "date IN_RANGE 2027-01-01 TO 2027-01-01T24:00:00",
  "date in_range to 2027-01-01",
  "date in_range 2027-01-01T10:00:00+02:00 to 2027-01-01T09:00:00Z",
  "date in_range 2027-01-01 to DURATION weeks=1 days=2",
];

const date = "is not an ISO 8601 date, such as 2027-12-31 or 2027-12-31T18:00:00Z";

/** By rule: what is wrong with it. */
export const invalidRules: Record<string, string> = {
  "date-spec hours=22-6":
    "hours=22-6 must go from the lower number to the higher one: to wrap around, write (date-spec hours=22-23 or date-spec hours=0-6)",
  "date-spec weekdays=7-1":
    "weekdays=7-1 must go from the lower number to the higher one: to wrap around, write (date-spec weekdays=7 or date-spec weekdays=1)",
  "date-spec years=2028-2027": "years=2028-2027 must go from the lower number to the higher one",
  "date-spec weekdays=mon-fri":
    "weekdays=mon-fri must be a number from 1 to 7, or a range of two such numbers (1 is Monday)",
  "date-spec hours=9-24": "hours=9-24 must be a number from 0 to 23, or a range of two such numbers",
  "date-spec months=1,3": "months=1,3 must be a number from 1 to 12, or a range of two such numbers",
  "date-spec hours=9-9": "hours=9-9 must be written hours=9",
  "date-spec hours=1 hours=2": "hours is given more than once",
  "date-spec days=1":
    "date-spec has no field days: its fields are years, weekyears, months, weeks, yeardays, monthdays, weekdays, hours, minutes, seconds",
  "date lt 31.12.2027": `31.12.2027 ${date}`,
  "defined x and (defined y or date gt 2027-02-29)": `2027-02-29 ${date}`,
  "date gt 2027-366": `2027-366 ${date}`,
  "date gt 2027-12-31T25:00:00": `2027-12-31T25:00:00 ${date}`,
  "date in_range 2027-02-01 to 2027-01-01": "the range starts at 2027-02-01, which is not before its end, 2027-01-01",
  "date in_range 2027-001 to 2026-W53-5": "the range starts at 2027-001, which is not before its end, 2026-W53-5",
  "date in_range 2027-01-01 to duration monthdays=3":
    "duration has no field monthdays: its fields are years, months, weeks, days, hours, minutes, seconds",
  "date in_range 2027-01-01 to duration hours=1.5": "hours=1.5 in a duration must be a whole number above 0",
  "pingd lt integer 1.5": "1.5 is not an integer, such as 5",
  "load lt number high": "high is not a number, such as 2.5",
  "kernel gte version v6": "v6 is not a version, such as 2.1.5",
};

/** pcs 0.12 takes these dates, but Pacemaker reads them as another day or not at all. */
export const misreadDates = ["2027-12", "2027", "2027-W52", "2027-W53-1"];
